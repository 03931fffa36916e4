import { expect, test } from 'vitest';
import { findCheckProblem } from './check.ts';

test.each([
  [{ 'no errors': false, 'has data': true, paid: false }, "the check returned false for 'no errors', 'paid'"],
  [[true, false], "the check returned false for '1'"],
  [{ 'is 200': () => true }, 'the check returned a condition that was not evaluated: return true or false'],
  [{ actual: 5, toBe: () => true }, undefined],
  [{ 'has data': true }, undefined],
  [{ id: 5, isNew: false }, undefined],
  [[], undefined],
  [new Date(0), undefined],
  [true, undefined],
])('conditions that a check returns together do not count as true: %#', (verdict, problem) => {
  expect(findCheckProblem(verdict)).toBe(problem);
});
