// Plays rounds without pauses, so that the load's own writes add data.

import type { Clock } from '../../../runtime/clock.ts';
import { isRead } from '../../workloads/http/survey-responses.ts';
import type { EndedRequest } from './single-requests.ts';
import type { RoundPlayers, SingleRounds } from './single-rounds.ts';

/** After this many rounds in a row without a successful write, the load counts as one that adds nothing. */
const MAX_IDLE_ROUNDS = 20;

export interface WriteOrder {
  readonly rounds: number;
  readonly limitMs: number;
}

export interface RepeatedWrites {
  /** The rounds in which a write has succeeded. */
  readonly rounds: number;
  /** Why no more data can be added. */
  readonly problem?: string;
}

/** From the first call on, the generator sends no deletions in any round. */
export async function repeatWrites(
  single: SingleRounds,
  order: WriteOrder,
  players: RoundPlayers,
  clock: Clock,
): Promise<RepeatedWrites> {
  const { responses } = single;
  const endMs = clock.now() + order.limitMs;
  let [rounds, idleRounds] = [0, 0];
  let firstFailures: number | undefined;
  const isFirst = !responses.withholdsDeletions;
  responses.withholdsDeletions = true;
  try {
    while (rounds < order.rounds && clock.now() < endMs) {
      // Each call begins with real responses. Only the very first are kept, because they are the smallest.
      responses.replaysReads = responses.mayReplay && (isFirst || firstFailures !== undefined);
      const { requests, failures } = await playRound(single, players);
      if (single.wasCancelled) break;
      const writes = requests.filter(({ exchange }) => !isRead(exchange?.line?.method ?? ''));
      if (failures > (firstFailures ??= failures)) responses.mayReplay = false;
      idleRounds = writes.some(({ outcome }) => outcome === 'ok') ? 0 : idleRounds + 1;
      rounds += Number(idleRounds === 0);
      if (idleRounds < MAX_IDLE_ROUNDS) continue;
      const [failed] = writes;
      return {
        rounds,
        problem:
          failed === undefined ? 'the load sends no write' : `${failed.operation} fails when it is repeated (${failed.code})`,
      };
    }
    return { rounds };
  } finally {
    responses.replaysReads = false;
  }
}

async function playRound(single: SingleRounds, players: RoundPlayers): Promise<{ requests: EndedRequest[]; failures: number }> {
  const requests: EndedRequest[] = [];
  for (let failures = 0; ;) {
    const step = await single.step({ originMs: 0, keepsThinkTime: false }, players);
    requests.push(...step.requests);
    failures += step.failures.length + step.requests.filter(({ outcome }) => outcome !== 'ok').length;
    if (step.isRoundOver) return { requests, failures };
  }
}
