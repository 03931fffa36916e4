// Lets a system recover from one try of a search before the next. A system that is still unwell would fail at a rate that it holds.

import type { RateTry } from '../../result/parts/max-rate.ts';
import { isOutsideSystem } from './limiting-resource.ts';
import { isSaturated, type PlannedTry } from './next-try.ts';
import type { PlayedTry, TriedSystem } from './tried-system.ts';
import { sizeTry, type TryLengths } from './try-size.ts';

/** Pauses before the probes that follow an overload. Together, they give a system about a minute. */
const RESTS_MS = [1_000, 10_000, 20_000, 30_000];
/** A system whose throughput fell under overload gets at least this pause, because a probe could make it collapse again. */
const COLLAPSE_REST_MS = 10_000;
/** The second failure of a rate decides the answer, so the system gets time for after-effects that a probe does not show. */
const REPEAT_REST_MS = 5_000;
/** Longest pause for the backlog of a system that has not held any rate yet, and so cannot be probed. */
const MAX_BACKLOG_REST_MS = 60_000;
/** A probe runs below the highest rate that held, so that a healthy system passes it easily, and a weakened one does not. */
const PROBE = { rateShare: 0.8, warmupMs: 1_000, measuredMs: 2_000 };
/** A healthy system achieves this share of a rate that it has held. */
const HEALTHY_SHARE = 0.8;
/** The median of a recovered system is at most `factor` times that of the held try, plus `slackMs` for the noise of quick ones. */
const HEALTHY_MEDIAN = { factor: 2, slackMs: 10 };

export type Readiness<Played> =
  | { readonly kind: 'ready'; readonly restMs: number }
  | { readonly kind: 'not-recovered' }
  | { readonly kind: 'stopped'; readonly probe: Played };

export class Recovery<Played extends PlayedTry> {
  readonly #system: TriedSystem<Played>;
  /** The pause after which the system has last passed a probe. */
  #provenRestMs = 0;

  constructor(system: TriedSystem<Played>) {
    this.#system = system;
  }

  /**
   * Resolves when the system is ready for the next try, or needs only a pause to be.
   * @param held the try with the highest rate that held
   */
  async prepare(
    next: PlannedTry,
    previous: Played | undefined,
    held: RateTry | undefined,
    lengths: TryLengths,
  ): Promise<Readiness<Played>> {
    if (previous === undefined || this.#system.isFresh) return { kind: 'ready', restMs: 0 };
    const { tried } = previous;
    if (tried.breach?.kind === 'crash') return this.#restart();
    const minRestMs = next.isRepeat ? REPEAT_REST_MS : 0;
    // A try that was only a little too slow has waited for all its responses, and leaves nothing behind.
    if (tried.held || (!isSaturated(tried) && tried.errors === 0)) return { kind: 'ready', restMs: minRestMs };
    if (held === undefined) return { kind: 'ready', restMs: estimateBacklogMs(previous) };

    const hasCollapsed = tried.achieved < HEALTHY_SHARE * held.rate && !wasDisturbed(tried);
    const restMs = Math.max(minRestMs, this.#provenRestMs, hasCollapsed ? COLLAPSE_REST_MS : 1);
    // A try that fails for lack of rest is harmless, because only a repeat can bound the answer. A dead system is always probed.
    if (restMs === this.#provenRestMs && !next.isRepeat && tried.achieved > 0) return { kind: 'ready', restMs };
    return this.#probe(held, restMs, lengths);
  }

  async #probe(held: RateTry, minRestMs: number, lengths: TryLengths): Promise<Readiness<Played>> {
    const planned = { rate: PROBE.rateShare * held.rate, isConfirmation: false };
    const size = sizeTry(planned, { ...lengths, minWarmupMs: PROBE.warmupMs, confirmMs: PROBE.measuredMs });
    const firstRestMs = Math.max(minRestMs, Math.min(...RESTS_MS));
    // A restart is quicker than the long pauses.
    const maxRestMs = this.#system.restart === undefined ? Infinity : COLLAPSE_REST_MS;
    for (const restMs of [firstRestMs, ...RESTS_MS.filter((ms) => ms > firstRestMs && ms <= maxRestMs)]) {
      const probe = await this.#system.play({ ...size, restMs, purpose: 'probe' });
      if (probe.endsSearch) return { kind: 'stopped', probe };
      if (probe.tried.breach?.kind === 'crash') break;
      const isExcused = restMs >= COLLAPSE_REST_MS && wasDisturbed(probe.tried);
      if (!isExcused && !isHealthy(probe.tried, held)) continue;
      this.#provenRestMs = restMs;
      return { kind: 'ready', restMs: 0 };
    }
    return this.#restart();
  }

  async #restart(): Promise<Readiness<Played>> {
    if (this.#system.restart === undefined) return { kind: 'not-recovered' };
    await this.#system.restart();
    return { kind: 'ready', restMs: 0 };
  }
}

/** A probe is too short for thresholds on high percentiles, so one that broke a threshold may still show a healthy system. */
function isHealthy(probe: RateTry, held: RateTry): boolean {
  if (!probe.held && probe.achieved < HEALTHY_SHARE * probe.rate) return false;
  const probeMs = probe.p50 ?? probe.max;
  const heldMs = held.p50 ?? held.max;
  if (probeMs === undefined || heldMs === undefined) return probe.held;
  return probeMs <= HEALTHY_MEDIAN.factor * heldMs + HEALTHY_MEDIAN.slackMs;
}

/** Whether the generator or a busy machine explains why a system that still serves requests did badly. No pause would mend that. */
function wasDisturbed({ achieved, resource }: RateTry): boolean {
  return achieved > 0 && resource !== undefined && isOutsideSystem(resource);
}

function estimateBacklogMs({ tried, unanswered }: PlayedTry): number {
  return tried.achieved === 0 ? 0 : Math.min(MAX_BACKLOG_REST_MS, (1_000 * unanswered) / tried.achieved);
}
