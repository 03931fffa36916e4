// Counting instructions, and shards, as users see them. The real valgrind takes over a minute, so it
// runs at night. A mock of it tests everything around the counting process.

import { globSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { GatedRepository } from '../../../src/harness/gate/testing/gated-repository.ts';
import { valgrindVersion } from '../../../src/harness/benchmarks/micro/instructions/count.ts';
import { gateSchema } from '../../../src/harness/result/documents/gate.ts';
import type { Run } from '../../../src/harness/result/schema.ts';
import { start, windtunnelIn } from '../../../src/cli/testing/windtunnel.ts';

const hasValgrind = (await valgrindVersion()) !== undefined;

/** Answers ten instructions for each step of the benchmark's loop. */
const MOCK = String.raw`#!/bin/sh
[ "$2" = --version ] && { echo valgrind-0.0; exit; }
for job; do :; done
folder=$(echo "$job" | sed 's/.*"folder":"\([^"]*\)".*/\1/')
steps=$(sed -n 's/.*step < \([0-9]*\);.*/\1/p' bench/work.ts)
case "$job" in
  *later.mjs*) echo '{"is":"asynchronous"}' ;;
  *) echo '{"is":"counted","isSteady":true,"perOperation":'$steps'0}' ;;
esac > "$folder/answer.json"
`;

function withMock(repository: GatedRepository): Record<string, string> {
  const folder = join(repository.folder, '.git', 'mock');
  mkdirSync(folder);
  writeFileSync(join(folder, 'valgrind'), MOCK, { mode: 0o755 });
  return { PATH: `${folder}:${process.env.PATH}` };
}

const LIMIT_MS = 900_000;

const ASYNCHRONOUS = `export default { name: 'later', prepare: () => ({ benchmarks: [{ name: 'parse', operation: async () => JSON.parse('[1]') }] }) };`;

async function windtunnel(repository: GatedRepository, args: string[], env: Record<string, string> = {}) {
  const running = start(args, { cwd: repository.folder, env });
  const { code } = await running.ended;
  return { code, out: running.out(), err: running.err() };
}

function saved(repository: GatedRepository, file: string): string {
  const [path = 'none'] = globSync(join(repository.folder, 'results', '*', file));
  return readFileSync(path, 'utf8');
}

describe.each(['a mock', 'valgrind'])('with %s', (counter) => {
  const options = { tags: counter === 'valgrind' ? ['nightly'] : [], timeout: LIMIT_MS };
  const isMissing = counter === 'valgrind' && !hasValgrind;
  const environmentOf = (repository: GatedRepository) => (counter === 'valgrind' ? {} : withMock(repository));

  test('the gate finds 1 % more work, still compares other counts, and names what it timed', options, async ({ skip }) => {
    skip(isMissing, 'valgrind is not on the PATH');
    using repository = new GatedRepository();
    writeFileSync(join(repository.bench, 'later.mjs'), ASYNCHRONOUS);
    repository.commit({ steps: 4_000, messages: 40 });
    repository.commit({ steps: 4_040, messages: 41 });
    const { code, out, err } = await windtunnel(
      repository,
      ['gate', '--base', 'HEAD~1', '--all', '--instructions', '--budget', counter === 'valgrind' ? '10m' : '1m'],
      environmentOf(repository),
    );
    expect(code, out + err).toBe(94);
    const gate = gateSchema.parse(JSON.parse(saved(repository, 'gate.json')));
    expect(gate.subjects[0]).toMatchObject({ id: 'work/loop', measure: 'instructions', verdict: 'slower' });
    expect(gate.subjects[0]?.ratio).toBeCloseTo(1.01, 2);
    expect(gate.subjects[1]).toMatchObject({ id: 'later/parse', measure: 'time' });
    expect(gate.exit.reasons).toContain('work/loop: 4 messages per operation became 4.1');
    expect(out).toContain('only synchronous functions can be counted: later/parse');
    expect(saved(repository, 'gate.md')).toContain('more work');
  });

  test('micro records counts that repeat, and names what it cannot count', options, async ({ skip }) => {
    skip(isMissing, 'valgrind is not on the PATH');
    using repository = new GatedRepository();
    writeFileSync(join(repository.bench, 'later.mjs'), ASYNCHRONOUS);
    repository.commit({ steps: 4_000, messages: 40 });
    const { code, out, err } = await windtunnel(
      repository,
      ['micro', '--instructions', '--time', '50ms'],
      environmentOf(repository),
    );
    expect(code, out + err).toBe(0);
    expect(out).toContain('not counted: later/parse: only synchronous functions can be counted');
    const { microbenchmarks } = JSON.parse(saved(repository, 'run.json')) as Run;
    const counts = microbenchmarks.find(({ id }) => id === 'work/loop')?.instructions ?? [];
    expect(counts).toHaveLength(3);
    expect(Math.max(...counts) / Math.min(...counts)).toBeLessThan(1.002);
    // A step is a few instructions once it is compiled, and hundreds before.
    expect(Math.min(...counts) / 4_000).toBeGreaterThan(4);
    expect(Math.max(...counts) / 4_000).toBeLessThan(60);
  });
});

test.each([['micro'], ['gate', '--base', 'HEAD'], ['gate', '--validate']])(
  '%s says that valgrind is missing',
  async (...args) => {
    using repository = new GatedRepository();
    const { code, err } = await windtunnelIn(repository.folder, [...args, '--instructions'], { PATH: repository.folder });
    expect([code, err]).toEqual([1, expect.stringContaining('--instructions needs valgrind on the PATH')]);
  },
);

test('a benchmark is in one shard, and a shard without any passes', { timeout: LIMIT_MS }, async () => {
  using repository = new GatedRepository();
  repository.commit({ steps: 300, messages: 40 });
  repository.commit({ steps: 300, messages: 41 });
  const shard = (part: string) =>
    windtunnelIn(repository.folder, ['gate', '--base', 'HEAD~1', '--budget', '1s', '--shard', part]);
  const [empty, full] = [await shard('1/2'), await shard('2/2')].sort((a, b) => Number(a.code) - Number(b.code));
  expect([empty?.code, full?.code]).toEqual([0, 94]);
  expect(empty?.out).toContain('nothing to compare in this shard');
  expect(full?.out).toContain('work/loop');
  expect((await shard('3/2')).err).toContain("--shard takes I/N such as 2/4, with I from 1 to N and N up to 9999, not '3/2'");
});
