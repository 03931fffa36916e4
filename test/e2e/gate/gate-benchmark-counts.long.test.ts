// Benchmarks that only count, and --timed.

import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { windtunnelIn } from '../../../src/cli/testing/windtunnel.ts';
import { GatedRepository } from '../../../src/harness/gate/testing/gated-repository.ts';
import { gateSchema } from '../../../src/harness/result/documents/gate.ts';

const frames = (count: number): string => `return { operations: 1, counted: { frames: ${count} }, tolerances: { frames: 0.1 } }`;

/** BASE counts 100 frames. `work/loop` and `work/other` are the same in both commits. */
function changeCount(body: string): GatedRepository {
  const repository = new GatedRepository();
  for (const each of [frames(100), body]) {
    const benchmark = `{ name: 'send', kind: 'count', count() { ${each}; } }`;
    writeFileSync(
      join(repository.bench, 'wire.ts'),
      `export default { name: 'wire', prepare: () => ({ benchmarks: [${benchmark}] }) };`,
    );
    repository.commit({ steps: 100, messages: 10, more: { other: 'return Math.sqrt(state++)' } });
  }
  return repository;
}

const gate = ({ folder }: GatedRepository, ...args: string[]) => windtunnelIn(folder, ['gate', '--base', 'HEAD~1', ...args]);

test('with --timed, a count that rose fails the gate before anything is timed', async () => {
  using repository = changeCount(frames(111));
  const { code, out } = await gate(repository, '--timed', 'work/*', '--all', '--format', 'json');
  expect(gateSchema.parse(JSON.parse(out))).toMatchObject({
    exit: { reasons: ['wire/send: 100 frames per operation became 111'] },
    subjects: [],
    untimed: ['work/loop', 'work/other'],
  });
  expect(code).toBe(94);
});

test('a rise within the tolerance passes, and a benchmark that is not timed is still counted', async () => {
  using repository = changeCount(frames(109));
  const { code, out } = await gate(repository, '--timed', 'work/other', '--format', 'json');
  expect(gateSchema.parse(JSON.parse(out))).toMatchObject({
    counts: [{ benchmark: 'wire/send', verdict: 'same' }, { benchmark: 'work/loop' }],
    subjects: [{ id: 'work/other' }],
    untimed: ['work/loop'],
  });
  expect(code).toBe(0);
});

test.each([
  [0, 'no count rose', frames(50)],
  [96, 'wire/send frames is counted only in BASE', 'return { operations: 1, counted: { bytes: 1 } }'],
  [1, 'wire/send failed in head', "throw new Error('broken')"],
  [1, 'the process of head ended', 'process.exit(0)'],
])('a gate of counts alone ends with %i: %s', { tags: 'nightly' }, async (expected, text, body) => {
  using repository = changeCount(body);
  const { code, out } = await gate(repository, '--filter', 'wire/');
  expect(out).toContain(text);
  expect(code).toBe(expected);
});

test.each([
  [1.5, 0, 'no count rose, except for accepted changes'],
  [1.4, 94, 'rose by more than its entry allows'],
])('an accepted ratio of %d for a rise by half ends with %i', { tags: 'nightly' }, async (ratio, expected, text) => {
  using repository = changeCount(frames(150));
  const entry = { benchmark: 'wire/send frames', ratio, reason: 'checksums', commit: repository.git('rev-parse', 'HEAD') };
  mkdirSync(join(repository.folder, 'results'));
  writeFileSync(join(repository.folder, 'results/accepted.json'), JSON.stringify([entry]));
  const { code, out } = await gate(repository, '--filter', 'wire/');
  expect(out.replaceAll(/\s+/g, ' ')).toContain(text);
  expect(code).toBe(expected);
});

test.each(['work/lop', 'wire/send'])('--timed %s is refused', { tags: 'nightly' }, async (id) => {
  using repository = changeCount(frames(100));
  const { code, err } = await gate(repository, '--timed', `work/loop,${id}`);
  expect(err).toContain(`--timed '${id}' matches no selected benchmark`);
  expect(code).toBe(1);
});
