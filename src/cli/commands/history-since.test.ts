import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { GatedRepository } from '../../harness/gate/testing/gated-repository.ts';
import { trendsSchema } from '../../harness/result/documents/trends.ts';
import { writeRun } from '../../harness/result/storage/files.ts';
import { sampleRun } from '../../harness/result/testing/sample-run.ts';
import { windtunnelHere } from '../testing/windtunnel.ts';

// Four commits are measured newest first, four times each. The third makes one benchmark slower, and another one faster.
const repository = new GatedRepository();
const root = join(repository.folder, 'results');
const commits = [1, 2, 3, 4].map((steps) => repository.commit({ steps, messages: 1 }));
beforeAll(async () => {
  for (let day = 0; day < 16; day++) {
    const at = 3 - Math.floor(day / 4);
    const run = {
      ...sampleRun(),
      scenarios: [],
      id: `day-${day}`,
      startedAt: new Date(Date.UTC(2026, 0, 1 + day)).toISOString(),
    };
    run.environment.git = { commit: commits[at] as string, dirty: false };
    run.environment.kernel = at < 2 ? '6.1.1' : '6.1.2';
    for (const { id, nanoseconds } of run.microbenchmarks)
      if (nanoseconds && at >= 2) nanoseconds.median *= { 'actor/ask': 2, 'actor/tell-batch': 0.5 }[id] ?? 1.03;
    mkdirSync(join(root, run.id), { recursive: true });
    await writeRun(join(root, run.id), run);
  }
  vi.spyOn(process, 'cwd').mockReturnValue(repository.folder);
});
afterAll(() => {
  vi.restoreAllMocks();
  repository[Symbol.dispose]();
});

const history = (...args: string[]) => windtunnelHere('history', '--results', root, ...args);

test('--since fails on the slowdown, at its commit, and on nothing else', async () => {
  const { code, out } = await history('--since', 'HEAD~2', '--format', 'json');
  const { since, series } = trendsSchema.parse(JSON.parse(out));
  expect([code, since?.results, since?.regressions.length]).toEqual([94, 8, 1]);
  const slower = series[since?.regressions[0]?.series ?? -1];
  expect(slower).toMatchObject({ metric: 'actor/ask median', changes: [{ at: 8, ratio: expect.closeTo(2) }] });
  expect(slower?.points[8]?.commit).toBe(commits[2]);
});

test('with a page, the outcome goes to standard error', async () => {
  const { code, err } = await history('--since', 'HEAD~2', '--html', '-m', 'actor/ask median');
  expect(code).toBe(94);
  expect(err.replaceAll(/\s+/g, ' ')).toMatch(
    /1 change for the worse since HEAD~2 .* changed at the same time: kernel 6.1.1 to 6.1.2/,
  );
});

test.each([
  ['HEAD~1', 'no change for the worse in 4 results since HEAD~1'],
  ['HEAD', 'no result was recorded for a commit between HEAD and HEAD'],
])('--since %s passes', async (ref, text) => {
  expect(await history('--since', ref, '-m', 'actor/ask median')).toMatchObject({ code: 0, out: expect.stringContaining(text) });
});

test('--since refuses what is no commit', async () => {
  const { code, err } = await history('--since', 'nonsense', '-m', 'actor/ask median');
  expect([code, err]).toEqual([104, expect.stringContaining("--since 'nonsense' is not a commit of")]);
});
