import { expect, test } from 'vitest';
import { titleScenario } from './measure-scenario.ts';

test('progress counts the scenarios if there are several', () => {
  const [steady, crash] = [{ name: 'steady' }, { name: 'crash' }];
  expect([titleScenario(crash, [steady, crash]), titleScenario(steady, [steady])]).toEqual(['crash (2 of 2)', 'steady']);
});
