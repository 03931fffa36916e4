// Reads a file of another benchmark runner as a result that `compare` and `history` can use.

import { stat } from 'node:fs/promises';
import { basename } from 'node:path';
import { errorMessage } from '../../../runtime/error-message.ts';
import { readSavedText } from '../../../runtime/saved-text.ts';
import { ResultError } from '../../result/storage/error.ts';
import { readRun } from '../../result/storage/files.ts';
import type { Run } from '../../result/schema.ts';
import { type Figures, formatAdvice, MAX_OUTPUT_BYTES, readFigures } from './figures.ts';

export interface Recording extends Pick<Figures, 'figures' | 'skipped'> {
  readonly schema: 'foreign';
  /** The path of the file. */
  readonly id: string;
  readonly startedAt: string;
  readonly cpu: string | undefined;
  readonly commit: string | undefined;
}

/** Matches the date and commit in a file name such as '20261122T160259Z-eb14d2c.txt' or 'go-2026-11-22.txt'. */
const DATED = /(?<!\d)(20\d\d)-?([01]\d)-?([0-3]\d)(?:T(\d\d):?(\d\d):?(\d\d)Z?)?(?!\w)(?:-([0-9a-f]{7,40})\b)?/;

/**
 * Reads a Windtunnel result, or a file of another runner.
 * @throws ResultError
 */
export async function readRecorded(path: string): Promise<Run | Recording> {
  const file = await stat(path).catch(() => undefined);
  if (file === undefined || file.isDirectory() || basename(path) === 'run.json') return readRun(path);
  if (file.size > MAX_OUTPUT_BYTES)
    throw new ResultError(
      'unreadable',
      `${path} is larger than ${MAX_OUTPUT_BYTES / 2 ** 20} MiB, which is the limit for a file of benchmark results. Record fewer benchmarks in one file`,
    );
  const text = await readSavedText(path).catch((cause: unknown) => {
    throw new ResultError('unreadable', `${path} cannot be read: ${errorMessage(cause)}. Name a file that you may read`, {
      cause,
    });
  });
  if (text.trim() === '' || /"schema": *"windtunnel-/.test(text)) return readRun(path);
  const read = readFigures(text, path);
  if (read === undefined)
    throw new ResultError('not-a-result', `${path} is not a result of Windtunnel, nor of another runner: ${formatAdvice(text)}`);
  if (read.figures.length === 0)
    throw new ResultError(
      'empty',
      `${path} has no benchmark. Record it again, and make sure that the runner's filter matches a benchmark`,
    );
  // The modification time is the last resort, because a copy or a checkout changes it.
  const [, year, month, day, hour = '00', minute = '00', second = '00', named] = DATED.exec(basename(path)) ?? [];
  const times = [read.time ?? '', `${year}-${month}-${day}T${hour}:${minute}:${second}Z`].map((time) => Date.parse(time));
  return {
    schema: 'foreign',
    id: path,
    startedAt: new Date(times.find(Number.isFinite) ?? file.mtimeMs).toISOString(),
    cpu: read.cpu,
    commit: [read.commit, named].find((commit) => /^[0-9a-f]{7,40}$/.test(commit ?? '')),
    figures: read.figures,
    skipped: read.skipped,
  };
}
