import { expect, test } from 'vitest';
import type { Run } from '../../result/schema.ts';
import { sampleRun } from '../../result/testing/sample-run.ts';
import { withCurrentIds } from './former-ids.ts';

/** @param names such as 'größe', or 'größe=gr-e' for a result that states the former id */
function runOf(harnessVersion: string, names: readonly string[]): Run {
  const run = sampleRun();
  const microbenchmarks = names.map((name) => {
    const [id = '', formerId] = name.split('=').map((each) => `s/${each}`);
    return { id, ...(formerId && { formerId }), status: 'ok' as const, samples: 1, operationsPerSample: 1 };
  });
  return { ...run, environment: { ...run.environment, harnessVersion }, microbenchmarks };
}

test.each([
  ['one with the same words was added', ['a-b'], ['a-b-5a079d=a-b', 'a-b-cb23f6=a-b-no-2'], ['a-b@0.1'], 1],
  ['one with the same words was removed', ['sort', 'sort-no-2'], ['sort-快=sort'], ['sort@0.1', 'sort-no-2@0.1'], 2],
  ['its id now belongs to another', ['sort', 'sort-no-2'], ['sort-快=sort', 'sort=sort-no-2'], ['sort-快', 'sort'], 2],
  ['the id may be that of another', ['sort'], ['sort-快', 'sort'], ['sort@0.1'], 1],
  ['names are the very same', ['sort', 'sort-no-2'], ['sort', 'sort-no-2', 'sort-no-3'], ['sort', 'sort-no-2'], 0],
  ['digits look like marks', ['sort', 'sort-100000'], ['sort', 'sort-100000', 'sort-200000'], ['sort', 'sort-100000'], 0],
])('a benchmark of version 0.1 is never paired with a wrong one when %s', (_, old, later, expected, noteCount) => {
  const notes: string[] = [];
  const [updated] = withCurrentIds([runOf('0.1.0', old), runOf('0.5.0', later)], (note) => notes.push(note));
  expect(updated?.microbenchmarks.map(({ id }) => id.slice(2))).toEqual(expected);
  expect(notes).toHaveLength(noteCount);
});

test('ids of later versions are never replaced', () => {
  const runs = [runOf('0.5.0', ['gr-e']), runOf('0.5.0', ['größe=gr-e'])];
  expect(withCurrentIds(runs, (note) => expect.fail(note))).toEqual(runs);
});
