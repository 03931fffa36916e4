import { stripVTControlCharacters } from 'node:util';
import { expect, test } from 'vitest';
import { faultKinds } from '../harness/faults/kinds/registry.ts';
import { kindList } from './kind-list.ts';

test.each([60, 120])('every kind has its line, in %d columns', (width) => {
  const text = kindList({ width, colour: false });
  const lines = text.split('\n');
  expect(Math.max(...lines.map((line) => line.length))).toBeLessThanOrEqual(width);
  const names = lines.filter((line) => /^\S+ {2}/.test(line)).map((line) => line.split(' ')[0]);
  expect(names.slice(-faultKinds.all().length)).toEqual(faultKinds.all().map(({ kind }) => kind));
  expect(names).toContain('ramping-vus');
  expect(text.replaceAll(/\s+/g, ' ')).toContain('kills the target with SIGKILL, and restarts it when the fault ends');
  expect(stripVTControlCharacters(kindList({ width, colour: true }))).toBe(text);
});
