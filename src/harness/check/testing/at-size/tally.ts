// Records the histories of a row in files, and checks them.

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Random } from '../../../../runtime/random.ts';
import { type CheckedFile, checkFile } from '../../check-file.ts';
import type { AtSizeRow, SimulatedLoad } from './row.ts';

export interface Trial extends Pick<SimulatedLoad, 'operations' | 'clients' | 'hasOutage'> {
  readonly seed: number;
  /** Undefined for the healthy twin. */
  readonly anomaly: string | undefined;
}

export function nameRow({ model, consistency, variant }: AtSizeRow): string {
  return [model, consistency, variant].filter((part) => part !== undefined).join(', ');
}

/** Returns the healthy twin and each anomaly, at 5 and 50 clients, with and without an outage. */
export function listTrials(row: AtSizeRow, operations: number, seed: number): Trial[] {
  const shapes = [5, 50].flatMap((clients) => [false, true].map((hasOutage) => ({ clients, hasOutage })));
  return shapes.flatMap((shape) => [undefined, ...row.anomalies].map((anomaly) => ({ ...shape, operations, seed, anomaly })));
}

/** Writes the history of a trial into a folder, and returns its path. */
export function recordTrial(row: AtSizeRow, trial: Trial, folder: string): string {
  const { model, consistency, initial } = row;
  const lines = [JSON.stringify({ windtunnel: 'history', version: 1, model, consistency, initial })];
  const random = new Random(trial.seed).fork(`${nameRow(row)} ${JSON.stringify(trial)}`);
  row.simulate({ ...trial, random, onEvent: (event) => lines.push(JSON.stringify(event)) }, trial.anomaly);
  const path = join(folder, 'history.jsonl');
  writeFileSync(path, `${lines.join('\n')}\n`);
  return path;
}

export interface Tally {
  /** Trials with the opposite of the right verdict. */
  readonly wrong: readonly Trial[];
  readonly undecided: readonly Trial[];
}

/** @param timeLimitMs limit for each history; default: none */
export async function tallyTrials(
  row: AtSizeRow,
  trials: readonly Trial[],
  folder: string,
  timeLimitMs?: number,
): Promise<Tally> {
  const wrong: Trial[] = [];
  const undecided: Trial[] = [];
  for (const trial of trials) {
    const right: CheckedFile['verdict'] = trial.anomaly === undefined ? 'valid' : 'violated';
    const { verdict } = await checkFile(recordTrial(row, trial, folder), timeLimitMs === undefined ? {} : { timeLimitMs });
    if (verdict === 'unknown') undecided.push(trial);
    else if (verdict !== right) wrong.push(trial);
  }
  return { wrong, undecided };
}
