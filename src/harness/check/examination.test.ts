import { expect, test } from 'vitest';
import type { HistoryModel } from '../history/event.ts';
import type { Consistency } from '../history/promises.ts';
import { canShareKeys, examine } from './examination.ts';

const question = (model: HistoryModel, consistency: Consistency) => ({
  model,
  consistency,
  initial: [null],
  nilReadIsUnknown: false,
});

// A thread that sees only some keys would miss a cycle across keys.
test.each<[HistoryModel, Consistency, boolean]>([
  ['register-map', 'strict-serializable', true],
  ['register-map', 'serializable', false],
  ['list-append', 'strict-serializable', false],
])('threads may share the keys of a %s that is checked for %s: %s', (model, consistency, expected) => {
  expect(canShareKeys(question(model, consistency))).toBe(expected);
});

test('a model without weaker promises refuses to be checked for one', () => {
  expect(() => examine(question('mutex', 'causal'))).toThrow(
    'the model mutex cannot be checked for causal: it supports linearizability only',
  );
});
