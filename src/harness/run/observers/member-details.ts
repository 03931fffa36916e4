// Records the members' part of details.json: their exits, and what their readiness checks say while operations fail. The checks
// are not polled at other times, because a check that calls a dependency would be taken for traffic of the system itself.

import type { Ended } from '../../load/statistics/ended.ts';
import type { Listener } from '../../load/statistics/recorder.ts';
import type { Details, MemberReadiness } from '../../result/documents/details.ts';
import type { RunningSystem } from '../../systems/running-system.ts';
import { findOutsideUse } from '../../systems/sockets/outside-use.ts';

const POLL_INTERVAL_MS = 1_000;
/** Limit for the polls of one member. */
const MAX_POLLS = 3_600;

export class MemberDetails implements Listener {
  readonly #system: Pick<RunningSystem, 'seen' | 'events' | 'files'>;
  readonly #elapsedMs: () => number;
  readonly #polls = new Map<string, MemberReadiness['polls']>();
  /** Members whose check has not ended yet. */
  readonly #pending = new Set<string>();
  readonly #finished = new AbortController();
  #nextPollMs = Infinity;

  constructor(system: Pick<RunningSystem, 'seen' | 'events' | 'files'>, elapsedMs: () => number) {
    this.#system = system;
    this.#elapsedMs = elapsedMs;
  }

  faultBegan(): void {
    this.#nextPollMs = 0;
  }

  ended({ outcome }: Pick<Ended, 'outcome'>): void {
    if (outcome !== 'ok') this.#pollIfDue();
  }

  stepEnded(step: Ended): void {
    this.ended(step);
  }

  /** Ends the polls, and returns what was recorded. @param startedWallMs the start of the scenario */
  finish(startedWallMs: number): Pick<Details, 'exits' | 'readiness' | 'starts' | 'outside'> {
    this.#finished.abort();
    const starts = (this.#system.seen ?? []).flatMap(({ id, firstStartMs }) =>
      firstStartMs === undefined ? [] : [{ member: id, tookMs: Math.round(firstStartMs) }],
    );
    const hadFault = this.#nextPollMs !== Infinity;
    const outside = hadFault ? [] : findOutsideUse(this.#system);
    return {
      ...(starts.length > 0 && { starts }),
      ...(outside.length > 0 && { outside }),
      exits: this.#system.events
        .filter((event) => event.type === 'exited')
        .map(({ member, wallMs, code, signal }) => ({
          member,
          atMs: Math.round(wallMs - startedWallMs),
          code: code ?? undefined,
          signal: signal ?? undefined,
        })),
      readiness: (this.#system.seen ?? [])
        .map(({ id, readinessPath }) => ({
          member: id,
          path: readinessPath?.replace(/\?.*/s, ''),
          polls: [...(this.#polls.get(id) ?? [])],
        }))
        .filter(({ path, polls }) => path !== undefined || polls.length > 0),
    };
  }

  #pollIfDue(): void {
    const atMs = Math.round(this.#elapsedMs());
    if (atMs < this.#nextPollMs || this.#finished.signal.aborted) return;
    this.#nextPollMs = atMs + POLL_INTERVAL_MS;
    for (const member of this.#system.seen ?? []) {
      const polls = this.#polls.get(member.id) ?? [];
      if (member.pollReadiness === undefined || this.#pending.has(member.id) || polls.length >= MAX_POLLS) continue;
      this.#polls.set(member.id, polls);
      this.#pending.add(member.id);
      void member.pollReadiness(this.#finished.signal).then((isReady) => {
        this.#pending.delete(member.id);
        if (isReady !== undefined) polls.push({ atMs, isReady });
      });
    }
  }
}
