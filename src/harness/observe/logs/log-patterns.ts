// Reads the members' logs after a run, and finds the errors that coincide with faults, failures or slow periods.
// Nothing is examined while the load runs.

import { createReadStream } from 'node:fs';
import { relative } from 'node:path';
import { hideSecrets } from '../../../runtime/secrets.ts';
import { excerpt } from '../../../runtime/plain-text.ts';
import type { LogPattern } from '../../result/parts/members.ts';
import { readLines } from '../../systems/members/output-lines.ts';
import { EntryReader } from './log-entries.ts';
import { type Course, occasionFor, occasionsOf } from './occasions.ts';
import { PatternTally } from './pattern-tally.ts';

export interface MemberLog {
  readonly member: string;
  readonly path: string;
}

export interface LoggedRun extends Course {
  readonly startedWallMs: number;
  /** Folder of run.json. */
  readonly folder: string;
}

interface LoadTimes {
  readonly startedWallMs: number;
  readonly durationMs: number;
}

const MAX_PATTERNS = 30;
/** Maximum number of patterns of one member, so that a noisy member leaves room for the others. */
const MAX_OF_MEMBER = 8;
const LONGEST_EXAMPLE_LINE = 400;
/** Extra time after the load, because log lines about the last requests may arrive after their responses. */
const LAST_LINES_MS = 20;

/** Returns the patterns, the most relevant first. A log that cannot be read counts as empty. */
export async function logPatternsOf(logs: readonly MemberLog[], run: LoggedRun): Promise<LogPattern[]> {
  const occasions = occasionsOf(run);
  const all: LogPattern[] = [];
  for (const { member, path } of logs) {
    const tally = await tallyLog(path, run);
    for (const each of tally.all()) {
      const { level, pattern, example, times, countBefore } = each;
      const around = occasionFor(each, occasions, run.durationMs);
      all.push({
        member,
        level,
        // Hide secrets again, because a secret may have been registered only after the line was logged.
        pattern: hideSecrets(pattern),
        example: example.map((line) => excerpt(line, LONGEST_EXAMPLE_LINE, '…')).join('\n'),
        file: relative(run.folder, path),
        count: times.length,
        countBefore,
        firstMs: times[0] as number,
        lastMs: times.at(-1) as number,
        ...(around && { around }),
      });
    }
  }
  return chosen(all);
}

/** Whether a log has an error from the time of the load. */
export async function hasLoggedError(path: string, times: LoadTimes): Promise<boolean> {
  const tally = await tallyLog(path, times);
  return [...tally.all()].some(({ level }) => level === 'error');
}

async function tallyLog(path: string, { startedWallMs, durationMs }: LoadTimes): Promise<PatternTally> {
  const tally = new PatternTally(startedWallMs, durationMs + LAST_LINES_MS);
  const reader = new EntryReader((entry) => tally.add(entry));
  await readLines(createReadStream(path), (line) => reader.add(line));
  reader.end();
  return tally;
}

function chosen(all: LogPattern[]): LogPattern[] {
  const rank = ({ around, level }: LogPattern) => (around === undefined ? 2 : 0) + (level === 'error' ? 0 : 1);
  const kept: LogPattern[] = [];
  for (const each of all.sort((a, b) => rank(a) - rank(b) || b.count - a.count || a.firstMs - b.firstMs)) {
    const own = kept.filter(({ member }) => member === each.member);
    // Skip duplicates: a member may print a line and also send it by OTLP, so that the same pattern appears in two files.
    const isTwice = own.some(
      ({ file, pattern }) => file !== each.file && (pattern.includes(each.pattern) || each.pattern.includes(pattern)),
    );
    if (!isTwice && own.length < MAX_OF_MEMBER && kept.push(each) === MAX_PATTERNS) break;
  }
  return kept;
}
