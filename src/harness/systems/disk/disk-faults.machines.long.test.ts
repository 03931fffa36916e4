// The faults of disks as users meet them, on a small store whose habits are known.

import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import { start } from '../../../cli/testing/windtunnel.ts';
import { readRun } from '../../result/storage/files.ts';
import type { ScenarioResult } from '../../result/schema.ts';
import { FUSE } from './mechanism.ts';

const missing = await FUSE.probe();
if (missing !== undefined) process.stderr.write(`\n!!! SKIPPED: the faults of disks were NOT tested: ${missing}\n\n`);

const results = mkdtempSync(join(tmpdir(), 'windtunnel-disks-'));
afterAll(() => rmSync(results, { recursive: true, force: true }));

async function run(options: object, ...flags: string[]) {
  const folder = mkdtempSync(join(results, 'run-'));
  const file = join(import.meta.dirname, 'testing/log-store.scenario.ts');
  const command = start(['run', file, '--results', folder, ...flags], { env: { CASE: JSON.stringify(options) } });
  const { code } = await command.ended;
  const text = (command.out() + command.err()).replaceAll(/\s+/g, ' ');
  expect(readdirSync(folder), text).toHaveLength(1);
  const home = join(folder, readdirSync(folder)[0] ?? '');
  const { scenarios, exit } = await readRun(home);
  const result = scenarios[0] as ScenarioResult;
  const proofs = result.faults.map(
    ({ proof }) => `${proof.proven ? 'proven' : 'NOT'}: ${proof.observations.slice(1).join('; ')}`,
  );
  return { code, text, result, proofs, exit, page: () => readFileSync(join(home, 'report.html'), 'utf8') };
}

const fault = (kind: string, more: object = {}) => ({ kind, target: 'store', at: '1200ms', duration: '600ms', ...more });

describe.skipIf(missing !== undefined)('on a simulated disk', () => {
  test('a store that never syncs loses acknowledged writes, and the report says why', async () => {
    const { code, text, proofs, page } = await run({ habit: 'lazy', faults: [fault('power-failure')] });
    expect(code, text).toBe(95);
    expect(proofs[0], text).toMatch(
      /^proven: store lost power, and lost [\d,]+ unsynced bytes: [\d,]+ of numbers.log; store came back/,
    );
    for (const report of [text, page()]) {
      expect(report).toMatch(/store acknowledged [\d,]+ writes and never synced/);
      expect(report).toContain('syncfs');
    }
    expect(text).toContain('simulated disks');
    expect(page()).toContain('the disks were simulated');
  });

  test('a start during a power failure waits for the disk', async () => {
    const { code, text, proofs } = await run({ faults: [fault('restart-in-power-failure')] });
    expect(code, text).toBe(0);
    expect(proofs, text).toEqual(['proven: it was down']);
  });
});

describe.skipIf(missing !== undefined)('on a simulated disk', { tags: 'nightly' }, () => {
  test('a store that syncs survives all of them', async () => {
    const faults = [
      fault('slow-disk', { delay: '10ms', duration: '1s' }),
      fault('power-failure', { at: '1800ms', duration: '200ms' }),
      fault('full-disk', { at: '4s', duration: '1s' }),
      fault('failing-fsync', { at: '6s' }),
    ];
    const { code, text, result, proofs } = await run({ duration: '7s', faults });
    expect(code, text).toBe(0);
    expect(result.verdicts.correct).toBe('valid');
    expect(proofs, text).toEqual([
      expect.stringMatching(/^proven: \d+ fsyncs? of store took 10.0ms longer$/),
      expect.stringMatching(/^proven: store lost power, and .*; store came back on its data$/),
      expect.stringMatching(/^proven: \d+ writes? of store failed with ENOSPC; store kept running$/),
      expect.stringMatching(/^proven: \d+ fsyncs? of store failed with EIO; store kept running$/),
    ]);
    expect(result.simulatedDisks?.members[0]?.fsyncs).toBeGreaterThanOrEqual(result.simulatedDisks?.acknowledgedWrites ?? NaN);
    expect(text).not.toContain('never synced');
  });

  test('after a wipe, the folder is empty and still on its disk', async () => {
    // Between the two, the store must start again and write.
    const faults = [fault('wipe', { duration: '100ms' }), fault('power-failure', { at: '8s', duration: '100ms' })];
    const { text, result, proofs } = await run({ habit: 'lazy', duration: '8500ms', faults }, '--links', 'off');
    expect(proofs, text).toEqual([
      expect.stringMatching(/^proven: .*its data was deleted/),
      expect.stringMatching(/^proven: .* of numbers.log; without links/),
    ]);
    expect(result.casualties).toBeUndefined();
  });

  test('a nemesis draws them', async () => {
    const nemesis = { every: '1500ms', lasts: '200ms', mix: [{ kind: 'power-failure', target: 'random' }] };
    const { code, text, proofs } = await run({ duration: '4s', nemesis });
    expect(code, text).toBe(0);
    expect(proofs[0], text).toMatch(/^proven: store lost power/);
  });

  test.for([false, true])('a member that dies of a failing fsync is started again; mayStop: %s', async (mayStop) => {
    const { code, text, result, proofs } = await run({ habit: 'fragile', faults: [fault('failing-fsync', { mayStop })] });
    expect(code, text).toBe(mayStop ? 0 : 99);
    expect(proofs[0], text).toMatch(/^proven: .*store ended \(exit code 4\); store came back/);
    expect(result.casualties).toMatchObject([{ what: 'ended', excused: mayStop, lastLines: ['cannot write: EIO'] }]);
    expect(result.invalid.join()).not.toContain('ended by itself');
  });

  test('a member that keeps its data elsewhere proves nothing', async () => {
    const { text, proofs } = await run({ habit: 'memory', faults: [fault('power-failure')] });
    expect(proofs[0], text).toMatch(/^NOT: store never wrote to its data folder: tell its program/);
  });
});

test('a member that does not start on a damaged file fails the run, which needs no simulated disk', async () => {
  const { code, text, result, proofs, exit, page } = await run({ faults: [fault('corrupt-file', { files: '*.log', bytes: 3 })] });
  expect(code, text).toBe(99);
  expect(proofs[0], text).toMatch(
    /^proven: in store, numbers.log has 3 flipped bits, at byte [\d, ]+; store did not start again$/,
  );
  expect(exit.reasons[0]).toMatch(/store did not start again after the corrupt-file at \S+: it ended with exit code 3/);
  for (const report of [text, page()]) expect(report).toContain('the log has a bad checksum');
  expect(result.invalid.join()).not.toContain('ended by itself');
  expect(result.simulatedDisks).toBeUndefined();
});
