// Compares our search and its speed with Porcupine's. Needs Go and its module proxy.

import { execFileSync, spawnSync } from 'node:child_process';
import { copyFileSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { systemClock } from '../../../runtime/clock.ts';
import { medianOf } from '../../../runtime/median.ts';
import { Random } from '../../../runtime/random.ts';
import type { HistoryEvent } from '../../history/event.ts';
import { checkLinearizability } from './linearizability.ts';
import { pairOperations } from '../operation.ts';
import { registerModel } from '../models/register.ts';
import type { SimulationOptions } from '../testing/simulated-register.ts';
import { simulateRegisters } from '../testing/simulated-register.ts';
import { isNightly, nightly } from '../../../runtime/testing/nightly.ts';

const VERSION = 'v1.3.1';
const PROGRAM = resolve(import.meta.dirname, '../testing/porcupine/main.go');

const skipped = spawnSync('go', ['version']).status === 0 ? undefined : 'there is no go on PATH';
if (skipped !== undefined) process.stderr.write(`\n!!! SKIPPED: our times were NOT compared with Porcupine's: ${skipped}\n\n`);

/** Rounds per history. One shows the verdicts. Times need the median, because the first round also compiles our code. */
const ROUNDS = isNightly ? 5 : 1;
/** A history for which Porcupine needs this long is searched only once. */
const LONG_MS = 5_000;

type Shape = Omit<SimulationOptions, 'random'>;

const HISTORIES: readonly (readonly [name: string, options: Shape])[] = [
  ['1 key, 5 clients', { operations: 5_000, clients: 5, values: 5 }],
  ['1 key, 10 clients, some unknown', { operations: 1_000, clients: 10, values: 5, unknownRate: 0.005 }],
  ...nightly(['1,000 keys, 50 clients', { operations: 200_000, clients: 50, keys: 1_000, values: 1_000 }]),
];

describe.skipIf(skipped !== undefined)(`Porcupine ${VERSION}${skipped === undefined ? '' : ` (skipped: ${skipped})`}`, () => {
  let folder: string;
  beforeAll(() => {
    folder = mkdtempSync(join(tmpdir(), 'windtunnel-porcupine-'));
    copyFileSync(PROGRAM, join(folder, 'main.go'));
    writeFileSync(join(folder, 'go.mod'), `module compare\n\ngo 1.21\n\nrequire github.com/anishathalye/porcupine ${VERSION}\n`);
    execFileSync('go', ['mod', 'tidy'], { cwd: folder, stdio: 'pipe' });
    execFileSync('go', ['build', '-o', 'compare', '.'], { cwd: folder, stdio: 'pipe' });
  }, 300_000);
  afterAll(() => rmSync(folder, { recursive: true, force: true }));

  test.each(HISTORIES)('%s', { timeout: 300_000 }, async (name, options) => {
    const events = simulateRegisters({ ...options, random: new Random(7) });
    // The same history, but one read returns a value that was never written.
    const wrong = events.findLast(({ type, f }) => type === 'ok' && f === 'read') as HistoryEvent;
    const broken = events.map((event) => (event === wrong ? { ...event, value: -1 } : event));
    for (const [history, verdict, word] of [
      [events, 'valid', 'Ok'],
      [broken, 'violated', 'Illegal'],
    ] as const) {
      const path = join(folder, 'history.jsonl');
      writeFileSync(path, ['{}', ...history.map((event) => JSON.stringify(event))].join('\n'));
      const operations = await pairOperations(history);
      const times: { ours: number; theirs: number }[] = [];
      let [theirs, ours] = ['', ''];
      // They take turns, so that other work on the machine affects both.
      for (let round = 0; round < ROUNDS && (times[0]?.theirs ?? 0) < LONG_MS; round++) {
        const answer = execFileSync(join(folder, 'compare'), [path], { encoding: 'utf8' });
        const result = JSON.parse(answer) as { verdict: string; ms: number };
        const begin = systemClock.now();
        ours = (await checkLinearizability(operations, { model: registerModel(), timeLimitMs: 60_000 })).verdict;
        times.push({ ours: systemClock.now() - begin, theirs: result.ms });
        theirs = result.verdict;
      }
      const [ms, theirMs] = [medianOf(times.map((time) => time.ours)), medianOf(times.map((time) => time.theirs))];
      process.stderr.write(`${name}, ${verdict}: ${ms.toFixed(1)} ms, Porcupine ${theirMs.toFixed(1)} ms (${theirs})\n`);
      expect(ours).toBe(verdict);
      // Porcupine may give up. Then there is nothing to compare.
      expect([word, 'Unknown']).toContain(theirs);
    }
  });
});
