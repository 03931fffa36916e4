// Plays the tries of a search for the highest rate, and lets the system recover between them. It knows nothing of scenarios.

import type { MaxRate, RateTry } from '../../result/parts/max-rate.ts';
import { chooseNextTry, findRange } from './next-try.ts';
import { Recovery } from './recovery.ts';
import type { PlayedTry, TriedSystem } from './tried-system.ts';
import { sizeTry, type TryLengths } from './try-size.ts';

export interface SearchSettings extends Omit<TryLengths, 'iterationMs'> {
  readonly firstRate: number;
  /** Gets each try that counts. */
  readonly onTried?: ((tried: RateTry) => void) | undefined;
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
  const recovery = new Recovery(system);
  const tries: Played[] = [];
  let iterationMs: number | undefined;
  let previous: Played | undefined;
  for (;;) {
    const next = chooseNextTry(listJudged(tries), settings.firstRate);
    if (next.kind === 'end') return { outcome: next.outcome, tries };

    const lengths = { ...settings, iterationMs: iterationMs ?? 0 };
    const readiness = await recovery.prepare(next, previous, findRange(listJudged(tries)).held, lengths);
    if (readiness.kind === 'stopped') return { outcome: 'stopped', tries, stoppedBy: readiness.probe };
    if (readiness.kind === 'not-recovered') return { outcome: 'not-recovered', tries };

    const size = sizeTry(next, lengths);
    const played = await system.play({
      ...size,
      restMs: readiness.restMs,
      purpose: next.isConfirmation ? 'confirmation' : 'try',
    });
    if (played.endsSearch) return { outcome: 'stopped', tries, stoppedBy: played };
    previous = played;

    // Iterations with long pauses look like a growing queue in a try that is too short for them. Such a first try does not count.
    const isFirstEstimate = iterationMs === undefined;
    if (played.iterationMs !== undefined) iterationMs = Math.min(iterationMs ?? Infinity, played.iterationMs);
    const wasTooShort = sizeTry(next, { ...settings, iterationMs: iterationMs ?? 0 }).warmupMs > size.warmupMs;
    if (!played.tried.held && isFirstEstimate && wasTooShort) continue;
    tries.push(played);
    settings.onTried?.(played.tried);
  }
}

function listJudged(tries: readonly PlayedTry[]): RateTry[] {
  return tries.map(({ tried }) => tried);
}
