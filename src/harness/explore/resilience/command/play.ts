// Plays the runs of `windtunnel resilience` in child processes, and says which ones are still running.

import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { known } from '../../../../runtime/assert.ts';
import { type Cancel, type Clock, every } from '../../../../runtime/clock.ts';
import { formatDuration } from '../../../../runtime/duration.ts';
import { freshSeed } from '../../../../runtime/random.ts';
import { playVariant } from '../player.ts';
import type { ResilienceSession } from '../session.ts';
import { runLinks } from '../../../observe/stack/links.ts';
import { answering } from '../../../observe/stack/stack.ts';
import type { RowLink } from '../../../result/documents/resilience.ts';
import type { Run } from '../../../result/schema.ts';
import { findStack } from '../../../run/plan/outside-tools.ts';
import type { RunStage } from '../../../run/stage.ts';
import { readStage } from '../../../run/stage-file.ts';
import { RUN_FILE } from '../../../result/storage/files.ts';
import { DRAIN_TIMEOUT_MS } from '../../../scenario/background-options.ts';

export interface PlayerOptions {
  /** The folder of the result. */
  readonly folder: string;
  readonly timeoutMs: number;
  readonly clock: Clock;
  readonly signal: AbortSignal;
  readonly say: (line: string) => void;
}

const PROGRESS_EVERY_MS = 9_000;

export async function createPlayer({ folder, say, ...common }: PlayerOptions): Promise<Pick<ResilienceSession, 'play'>> {
  const seed = freshSeed();
  const stack = await findStack([]);
  const answers = stack && (await answering(stack));
  const linksTo = ({ id, startedAt, finishedAt }: Run): RowLink[] => {
    if (stack === undefined || answers?.prometheus !== true) return [];
    const times = { fromMs: Date.parse(startedAt), toMs: Date.parse(finishedAt) };
    return runLinks(stack, answers, id, times)
      .slice(0, 1)
      .map(([name, url]) => ({ name, url }));
  };
  /** The duration of each run in progress, by its folder. */
  const running = new Map<string, RunningSystem>();
  let cancelProgress: Cancel | undefined;
  let hasSpans = false;
  let hasRows = false;
  let drain = '';
  let lastStage: string | undefined;
  const sayNewStage = (): void => {
    const all = [...running.values()];
    const stage = all[0] && `${all[0].folder} ${readStage(all[0].folder)}`;
    if (stage !== lastStage) say(describeRunning(all, common.clock.now()) + drain);
    lastStage = stage;
  };
  return {
    async play(variant, path, durationMs) {
      hasRows ||= (variant.faults ?? []).length > 0;
      const { effects = [], drainTimeout = formatDuration(DRAIN_TIMEOUT_MS.afterStop) } = variant.backgroundWork ?? {};
      if (effects.length > 0) drain = `; the wait for jobs adds at most ${drainTimeout}`;
      // Tracing costs CPU time in every run, so rows are traced only if the survey has shown that somebody would gain from it.
      const keepsTraces = !hasRows || hasSpans || answers?.jaeger === true;
      if (running.size === 0) cancelProgress = every(common.clock, PROGRESS_EVERY_MS, sayNewStage);
      running.set(path, { folder: join(folder, path), startMs: common.clock.now(), durationMs });
      try {
        const played = await playVariant(variant, {
          ...common,
          folder: join(folder, path),
          durationMs,
          seed,
          keepsTraces,
          linksTo,
        });
        hasSpans ||= 'hasSpans' in played && played.hasSpans;
        return played;
      } finally {
        running.delete(path);
        if (running.size === 0) cancelProgress?.();
      }
    },
  };
}

interface RunningSystem {
  readonly folder: string;
  readonly startMs: number;
  readonly durationMs: number;
}

const STAGE_WORDS: Readonly<Record<RunStage, string>> = {
  starting: 'starting the system',
  'setting-up': 'running the set-up',
  'warming-up': 'warming up',
  surveying: 'sending each route alone',
  loading: 'sending the load',
  'collecting-traces': 'collecting traces',
  'reading-back': 'reading the data back',
  verifying: 'verifying the data',
  'tearing-down': 'running the teardown',
  'completing-history': 'completing the record of requests',
  stopping: 'stopping the system',
  checking: 'computing the result',
};

/** @param running the oldest first */
export function describeRunning(running: readonly RunningSystem[], nowMs: number): string {
  const { folder, startMs, durationMs } = known(running[0], 'a run is in progress');
  const stage = readStage(folder) ?? (existsSync(join(folder, RUN_FILE)) ? 'checking' : 'starting');
  const which = running.length === 1 ? '' : `${running.length} runs, of which the oldest is `;
  const length = stage === 'loading' ? `, which is planned for ${formatDuration(durationMs)}` : '';
  return `  still running after ${formatDuration(nowMs - startMs)}: ${which}${STAGE_WORDS[stage]}${length}`;
}
