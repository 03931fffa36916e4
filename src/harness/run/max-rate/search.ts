// Plays the tries of a search for the highest rate, and lets the system recover between them. It knows nothing of scenarios.

import type { MaxRate, RateTry } from '../../result/parts/max-rate.ts';
import { chooseNextTry, findRange, isSaturated } from './next-try.ts';
import type { TrySize } from './try-scenario.ts';
import { sizeTry, type TryLengths } from './try-size.ts';

/** Pauses before the probes that follow a failed try. With the probes, a system has about a minute to recover. */
const RECOVERY_RESTS_MS = [1_000, 2_000, 4_000, 8_000, 15_000, 15_000];
/** The second failure of a rate decides the answer, so the system gets time for after-effects that a probe does not show. */
const REPEAT_REST_MS = 5_000;
/** Longest pause for the backlog of a system that has not held any rate yet, and so cannot be probed. */
const MAX_BACKLOG_REST_MS = 60_000;
/** A probe runs below the highest rate that held, so that a healthy system passes it easily, and a weakened one does not. */
const PROBE = { rateShare: 0.8, measuredMs: 2_000 };
/** A recovered system achieves this share of the probe's rate, with a median of at most so many times that of the held try. */
const RECOVERED = { achievedShare: 0.8, medianFactor: 2, medianSlackMs: 10 };

export interface TryOrder extends TrySize {
  readonly purpose: 'try' | 'confirmation' | 'probe';
  /** Time without load before the try. */
  readonly restMs: number;
}

export interface PlayedTry {
  readonly tried: RateTry;
  /** Whether the search must stop, and report this try. */
  readonly endsSearch: boolean;
  /** Estimate of the time that an iteration takes without a queue. Undefined if none succeeded. */
  readonly iterationMs: number | undefined;
  /** Operations that got no response, and on which the system may still be working. */
  readonly unanswered: number;
}

export interface TriedSystem<Played extends PlayedTry> {
  /** Whether every try starts a new system, which needs no recovery. */
  readonly isFresh: boolean;
  play(order: TryOrder): Promise<Played>;
  /** Replaces the system by a new one. Absent if the run does not own it. */
  readonly restart?: (() => Promise<void>) | undefined;
}

export interface SearchSettings extends Omit<TryLengths, 'iterationMs'> {
  readonly firstRate: number;
}

export interface SearchEnd<Played> {
  readonly outcome: MaxRate['outcome'];
  /** Without probes, and without a try that was cut short. */
  readonly tries: readonly Played[];
  /** The try or probe that has stopped the search. */
  readonly stoppedBy?: Played;
}

export async function searchRate<Played extends PlayedTry>(
  system: TriedSystem<Played>,
  settings: SearchSettings,
): Promise<SearchEnd<Played>> {
  const tries: Played[] = [];
  let iterationMs: number | undefined;
  let restMs = 0;
  for (;;) {
    const next = chooseNextTry(listJudged(tries), settings.firstRate);
    if (next.kind === 'end') return { outcome: next.outcome, tries };

    const lengths = { ...settings, iterationMs: iterationMs ?? 0 };
    const last = tries.at(-1);
    if (last !== undefined && mayHaveHarmed(last.tried) && !system.isFresh) {
      const recovery = await recover(system, last, findRange(listJudged(tries)).held, lengths);
      if (recovery.kind === 'stopped') return { outcome: 'stopped', tries, stoppedBy: recovery.probe };
      if (recovery.kind === 'not-recovered') return { outcome: 'not-recovered', tries };
      restMs = recovery.restMs;
    }
    if (next.isRepeat && !system.isFresh) restMs = Math.max(restMs, REPEAT_REST_MS);

    const size = sizeTry(next, lengths);
    const played = await system.play({ ...size, restMs, purpose: next.isConfirmation ? 'confirmation' : 'try' });
    if (played.endsSearch) return { outcome: 'stopped', tries, stoppedBy: played };
    restMs = 0;

    // Iterations with long pauses look like a growing queue in a try that is too short for them. Such a first try does not count.
    const isFirstEstimate = iterationMs === undefined;
    if (played.iterationMs !== undefined) iterationMs = Math.min(iterationMs ?? Infinity, played.iterationMs);
    const wasTooShort = sizeTry(next, { ...settings, iterationMs: iterationMs ?? 0 }).warmupMs > size.warmupMs;
    if (isFirstEstimate && wasTooShort && !played.tried.held) restMs = estimateBacklogMs(played);
    else tries.push(played);
  }
}

/** A try that was only a little too slow has waited for all its responses, and leaves nothing behind. */
function mayHaveHarmed(tried: RateTry): boolean {
  return !tried.held && (isSaturated(tried) || tried.errors > 0 || tried.breach?.kind === 'crash');
}

type Recovery<Played> =
  | { readonly kind: 'ready'; readonly restMs: number }
  | { readonly kind: 'not-recovered' }
  | { readonly kind: 'stopped'; readonly probe: Played };

async function recover<Played extends PlayedTry>(
  system: TriedSystem<Played>,
  failed: Played,
  held: RateTry | undefined,
  lengths: TryLengths,
): Promise<Recovery<Played>> {
  const hasCrashed = failed.tried.breach?.kind === 'crash';
  if (!hasCrashed) {
    if (held === undefined) return { kind: 'ready', restMs: estimateBacklogMs(failed) };
    const planned = { rate: PROBE.rateShare * held.rate, isConfirmation: false };
    const size = sizeTry(planned, { ...lengths, minWarmupMs: 1_000, confirmMs: PROBE.measuredMs });
    for (const restMs of RECOVERY_RESTS_MS) {
      const probe = await system.play({ ...size, restMs, purpose: 'probe' });
      if (probe.endsSearch) return { kind: 'stopped', probe };
      if (hasRecovered(probe.tried, held)) return { kind: 'ready', restMs: 0 };
      if (probe.tried.breach?.kind === 'crash') break;
    }
  }
  if (system.restart === undefined) return { kind: 'not-recovered' };
  await system.restart();
  return { kind: 'ready', restMs: 0 };
}

/** A probe is too short for thresholds on high percentiles, and for the throughput of a low rate. Either kind of evidence does. */
function hasRecovered(probe: RateTry, held: RateTry): boolean {
  if (!probe.held && probe.achieved < RECOVERED.achievedShare * probe.rate) return false;
  const probeMs = probe.p50 ?? probe.max;
  const heldMs = held.p50 ?? held.max;
  if (probeMs === undefined || heldMs === undefined) return probe.held;
  return probeMs <= RECOVERED.medianFactor * heldMs + RECOVERED.medianSlackMs;
}

function estimateBacklogMs({ tried, unanswered }: PlayedTry): number {
  return tried.achieved === 0 ? 0 : Math.min(MAX_BACKLOG_REST_MS, (1_000 * unanswered) / tried.achieved);
}

function listJudged(tries: readonly PlayedTry[]): RateTry[] {
  return tries.map(({ tried }) => tried);
}
