import { execFileSync } from 'node:child_process';
import { appendFileSync, mkdirSync, mkdtempSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, beforeEach, describe, expect, onTestFinished, test } from 'vitest';
import { comparisonSchema } from '../../harness/result/documents/comparison.ts';
import { writeRun } from '../../harness/result/storage/files.ts';
import type { Run } from '../../harness/result/schema.ts';
import { sampleRun } from '../../harness/result/testing/sample-run.ts';
import { windtunnelHere } from '../testing/windtunnel.ts';

const SAMPLE = sampleRun();
let folder: string;
beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'windtunnel-compare-'));
});
afterAll(() => rmSync(folder, { recursive: true, force: true }));

/** Writes the sample with a change. Returns the path of its run.json. */
async function result(name: string, change: (run: Run) => void = () => {}): Promise<string> {
  const run = structuredClone(SAMPLE);
  change(run);
  mkdirSync(join(folder, name), { recursive: true });
  return writeRun(join(folder, name), run);
}

const withMessages = (messages: number) => (run: Run) =>
  Object.assign(run.microbenchmarks[0] as object, { counts: { operations: 10, counted: { messages } } });

let base: string;
beforeEach(async () => {
  base = await result('base', withMessages(40));
});

describe('exit codes', () => {
  test('0 when nothing rose, whatever the times did', async () => {
    const head = await result('slow', (run) => {
      withMessages(40)(run);
      for (const { nanoseconds } of run.microbenchmarks.slice(1, 2))
        if (nanoseconds) Object.assign(nanoseconds, { median: 9_000, interval95: [8_900, 9_100] });
    });
    const { code, out, err } = await windtunnelHere('compare', base, dirname(head));
    expect([code, err]).toEqual([0, '']);
    expect(out).toMatch(/actor\/tell-batch +86\.4ns +9\.00us +x104 .* slower/);
    expect(out).toContain('1 deterministic count, the same');
    expect(out).toContain('! up to 104 times slower; times are only reported (exit code 0)');
  });

  test('96 for a run that was killed, which proves nothing', async () => {
    const killed = await result('killed', (run) => Object.assign(run, { status: 'interrupted', unfinished: true }));
    const { code, out, err } = await windtunnelHere('compare', base, killed);
    expect([code, out, err]).toEqual([96, expect.stringContaining('is unfinished'), '']);
  });

  test('94 when a deterministic count rose', async () => {
    const { code, out } = await windtunnelHere('compare', base, await result('more', withMessages(41)));
    expect(code).toBe(94);
    expect(out).toContain('✗ regression (exit code 94)\n    - actor/ask: 4 messages per operation became 4.1\n');
    expect((await windtunnelHere('compare', base, await result('fewer', withMessages(39)))).code).toBe(0);
  });
});

test('json fits the schema of comparisons, and has the exit code in it', async () => {
  const { code, out } = await windtunnelHere('compare', base, await result('json', withMessages(41)), '--format', 'json');
  const comparison = comparisonSchema.parse(JSON.parse(out));
  expect([code, comparison.exit.code]).toEqual([94, 94]);
  expect(comparison.measurements.length).toBeGreaterThan(10);
});

test('markdown is one summary line, what changed, and the rest folded', async () => {
  const { code, out } = await windtunnelHere('compare', base, await result('md', withMessages(41)), '--format=markdown');
  expect(code).toBe(94);
  expect(out).toMatch(/^\*\*Windtunnel ❌ regression\*\* · <code>actor\/ask<\/code> messages: 4 → 4\.1 \(\+2\.5%\)\n/);
  expect(out).toContain('| <code>actor/ask messages</code> | 4 | 4.1 | ❌ more |');
  expect(out).toMatch(/<details><summary>\d+ other figures<\/summary>/);
});

test('baseline, latest, a commit and a ref are found as everywhere', async () => {
  const checkout = join(folder, 'checkout');
  mkdirSync(checkout);
  const git = (...args: string[]) => execFileSync('git', args, { cwd: checkout, encoding: 'utf8' }).trim();
  git('init', '--quiet', '--initial-branch', 'main');
  git('-c', 'user.name=t', '-c', 'user.email=t@t', 'commit', '--quiet', '--allow-empty', '--no-gpg-sign', '-m', 'first');
  const commit = git('rev-parse', 'HEAD').slice(0, 7);
  const id = `20261123T000000Z-${commit}`;
  await result('checkout/results/baseline', withMessages(40));
  await result(`checkout/results/${id}`, (run) => {
    run.id = id;
    withMessages(42)(run);
  });
  const before = process.cwd();
  onTestFinished(() => process.chdir(before));
  process.chdir(checkout);
  for (const head of ['latest', commit, 'main', 'HEAD']) {
    const { code, out, err } = await windtunnelHere('compare', 'baseline', head);
    expect([head, code, err]).toEqual([head, 94, '']);
    expect(out).toContain(`HEAD  ${id}`);
  }
});

describe('a commit with several results', () => {
  const compare = async (...specs: string[]) => (await windtunnelHere('compare', ...specs, '--results', folder)).out;
  const [shop, bench, newShop] = ['20260101T000001Z-aaaaaaa', '20260101T000002Z-aaaaaaa', '20260101T000003Z-bbbbbbb'];
  beforeAll(async () => {
    for (const id of [shop, bench, newShop])
      await result(id, (run) => {
        Object.assign(run, {
          id,
          command: id === bench ? ['bench'] : ['run', 'shop'],
          microbenchmarks: [],
          scenarios: [{ ...run.scenarios[0], name: id === bench ? 'steady' : 'shop' }],
        });
      });
  });

  test('finds each scenario in the result that has it', async () => {
    expect(await compare('aaaaaaa', 'latest')).toMatch(new RegExp(`BASE +${shop}[^]*✓ no regression found`));
    expect(await compare('latest', 'aaaaaaa')).toContain(`HEAD  ${shop}`);
  });

  test('passes over a failed result as BASE, but never as HEAD', async () => {
    const [sound, failed] = ['20250101T000001Z-ccccccc', '20250101T000002Z-ccccccc'];
    for (const id of [sound, failed])
      await result(id, (run) => {
        const thresholds = [{ metric: 'operations_failed', threshold: 'rate<0.01', passed: id === sound, aborted: false }];
        Object.assign(run, { id, microbenchmarks: [], scenarios: [{ ...run.scenarios[0], name: 'shop', thresholds }] });
      });
    expect(await compare('ccccccc', 'latest')).toContain(`BASE  ${sound}`);
    expect(await compare('aaaaaaa', 'ccccccc')).toContain(`HEAD  ${failed}`);
  });

  test('never passes over a result of HEAD that violates correctness', async () => {
    const [sound, wrong] = ['20250101T000001Z-ddddddd', '20250101T000002Z-ddddddd'];
    for (const id of [sound, wrong])
      await result(id, (run) => {
        if (id === wrong) run.scenarios[0].verdicts.correct = 'violated';
        Object.assign(run, {
          id,
          microbenchmarks: [],
          scenarios: [{ ...run.scenarios[0], name: id === wrong ? 'bank' : 'shop' }],
        });
      });
    expect(await compare('bbbbbbb', 'ddddddd')).toContain('(exit code 95)');
  });

  test('ends with the violation of an earlier result, also beside a HEAD with nothing in common', async () => {
    await result('20240101T000001Z-eeeeeee', (run) => (run.scenarios[0].verdicts.correct = 'violated'));
    await result('20240101T000002Z-eeeeeee', (run) => (run.scenarios = []));
    const codeOf = async (...heads: string[]) => (await windtunnelHere('compare', base, ...heads, '--results', folder)).code;
    expect([await codeOf('eeeeeee'), await codeOf('bbbbbbb'), await codeOf('eeeeeee', 'bbbbbbb')]).toEqual([95, 96, 95]);
  });

  test('warns if nothing, or a result with itself, was compared', async () => {
    expect(await compare(bench, 'latest')).toContain('? undecided: nothing was compared (exit code 96)');
    expect((await windtunnelHere('compare', 'bbbbbbb', 'latest', '--results', folder)).err).toContain(
      'BASE and HEAD are the same result',
    );
  });
});

describe('what cannot be compared is named, with exit code 1', () => {
  const spoiled: readonly [string, (path: string) => void, RegExp][] = [
    ['truncated', (path) => truncateSync(path, 2_000), /spoiled\/run\.json is cut off after 2000 bytes/],
    ['empty', (path) => truncateSync(path, 0), /spoiled\/run\.json is empty/],
    ['not JSON', (path) => appendFileSync(path, '}'), /spoiled\/run\.json is not JSON/],
    [
      'of a gate',
      (path) => writeFileSync(path, '{"schema":"windtunnel-gate"}'),
      /is a result of `windtunnel gate`, and not of a run/,
    ],
    ['foreign', (path) => writeFileSync(path, '{"schema":"k6"}'), /spoiled\/run\.json is not a result of Windtunnel/],
    [
      'of a newer schema',
      edit('"schemaVersion": 2', '"schemaVersion": 3'),
      /spoiled\/run\.json has schema version 3, .*update Windtunnel/,
    ],
    [
      'of a schema that never existed',
      edit('"schemaVersion": 2', '"schemaVersion": 0'),
      /spoiled\/run\.json does not fit its schema .*schemaVersion/,
    ],
    [
      'edited',
      edit('"cores": 2', '"cores": "two"'),
      /spoiled\/run\.json does not fit its schema \(was it edited\?\): environment\.cores/,
    ],
  ];
  test.each(spoiled)('a file that is %s', async (_, spoil, message) => {
    const path = await result('spoiled');
    spoil(path);
    for (const args of [
      [base, path],
      [path, base],
    ]) {
      const { code, out, err } = await windtunnelHere('compare', ...args);
      expect([code, out]).toEqual([1, '']);
      expect(err).toMatch(message);
    }
  });
});

function edit(what: string, by: string): (path: string) => void {
  return (path) => {
    const text = readFileSync(path, 'utf8');
    expect(text).toContain(what);
    writeFileSync(path, text.replace(what, by));
  };
}
