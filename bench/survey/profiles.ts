// Measures how much longer a survey takes with profiles than without.

import { mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import { systemClock } from '../../src/runtime/clock.ts';
import { formatDuration } from '../../src/runtime/duration.ts';
import { medianOf } from '../../src/runtime/median.ts';
import { type Load, printed, readOnlyRun } from '../peers/peers.ts';
import { CODES_WITH_RESULT, MAX_SECONDS, pathAt } from './time.ts';

const ROUTES = 10;
const MAX_RATIO = 1.3;
const SETTINGS = ['off', 'on'] as const;
const PARTS = ['single requests', 'whole command'] as const;

type Setting = (typeof SETTINGS)[number];
type Times = Readonly<Record<(typeof PARTS)[number], number>>;

/** Returns a heading, and a row for each part. The settings alternate, so that a drift of the machine favours neither. */
export async function measureProfiles(load: Pick<Load, 'folder' | 'program'>, rounds: number): Promise<string[][]> {
  const times: Record<Setting, Times[]> = { off: [], on: [] };
  for (let round = 0; round < rounds; round++)
    for (const setting of round % 2 === 0 ? SETTINGS : SETTINGS.toReversed()) {
      process.stderr.write(`round ${round + 1} of ${rounds}: surveying with profiles ${setting}\n`);
      times[setting].push(await survey(load, setting));
    }
  const rows = PARTS.map((part) => {
    const [offMs = NaN, onMs = NaN] = SETTINGS.map((setting) => medianOf(times[setting].map((each) => each[part])));
    if (onMs > MAX_RATIO * offMs) process.exitCode = 1;
    return [part, formatDuration(offMs), formatDuration(onMs), (onMs / offMs).toFixed(2), String(MAX_RATIO)];
  });
  return [[`survey of ${ROUTES} routes`, 'without profiles', 'with profiles', 'ratio', 'goal'], ...rows];
}

async function survey({ folder, program }: Pick<Load, 'folder' | 'program'>, setting: Setting): Promise<Times> {
  const results = mkdtempSync(join(folder, 'windtunnel-'));
  const urls = Array.from({ length: ROUTES }, (_, index) => `--url=${pathAt(index)}`);
  const args = [program, 'run', join(folder, 'compose.yaml'), ...urls, '--rate=3', '--passes=survey', '--results', results];
  const startMs = systemClock.now();
  await printed('env', [`WINDTUNNEL_PROFILES=${setting}`, process.execPath, ...args], MAX_SECONDS, '', CODES_WITH_RESULT);
  const wholeMs = systemClock.now() - startMs;
  const record = readOnlyRun(results)?.survey;
  if (record === undefined) throw new Error('the run has no survey');
  if ((record.profiled !== undefined) !== (setting === 'on')) throw new Error(`the survey's profiles were not ${setting}`);
  return { 'single requests': record.durationMs, 'whole command': wholeMs };
}
