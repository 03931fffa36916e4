// Measures a cluster after its load: an idle moment, and then a batch of each kind of operation, in rounds.

import { sleep } from '../../../../runtime/clock.ts';
import type { OperationKind, PlayedBatch } from '../../../load/generators/single-operations.ts';
import type { CostSample } from '../../../observe/costs/accounts.ts';
import { findEntry } from '../../../observe/costs/cluster.ts';
import { findTimeAlone } from '../../../observe/costs/time-alone.ts';
import type { WorkMeter } from '../../../observe/costs/work-meter.ts';
import { joinPeriods, subtractIdle, type Work } from '../../../observe/costs/work.ts';
import type { UnseenCost } from '../../../result/parts/costs.ts';
import type { Member } from '../../../systems/running-system.ts';
import type { SingleOperationPlan } from '../../run-options.ts';
import type { MeasuredRun } from '../../run-state.ts';

/** Followers and disks go on after a response. Stores flush and announce their commits within 100 ms, as etcd does. */
const SETTLE_MS = 120;
/** A failed operation may have done less work, so a batch with more failures than this share is no sample. */
const MAX_FAILED_SHARE = 0.1;

const FIRST_ROUND_FACTOR = 3;

export interface SingleSamples {
  readonly samples: readonly CostSample[];
  /** All idle periods together. */
  readonly idle: Work | undefined;
  readonly notSeen: readonly UnseenCost[];
}

export async function sampleSingleOperations(
  { generators, system, options: { clock, signal } }: MeasuredRun,
  plan: SingleOperationPlan,
  meter: WorkMeter,
  replicas: readonly Member[],
): Promise<SingleSamples> {
  const pause = (ms: number): Promise<void> => sleep(clock, ms, signal).catch(() => {});
  const kinds = await generators.listOperationKinds();
  const order = { maxOperations: plan.maxOperations, durationMs: plan.batchesMs / kinds.length, timeoutMs: plan.timeoutMs };
  const playBatch = async (kind: OperationKind): Promise<PlayedBatch> => {
    const played = await generators.playBatch({ ...order, kind, users: replicas.length });
    await pause(SETTLE_MS);
    return played;
  };
  const samples: CostSample[] = [];
  const failures = new Map<string, string>();
  const startMs = clock.now();
  // The first round may take longer, because a kind without any sample cannot be judged.
  const hasTime = (round: number): boolean =>
    !signal.aborted && clock.now() - startMs < plan.limitMs * (round === 0 ? FIRST_ROUND_FACTOR : 1);
  await pause(SETTLE_MS);
  for (let round = 0; round < plan.rounds && hasTime(round); round++) {
    const { work: idle } = await meter.measure(() => pause(plan.idleMs));
    samples.push({ kind: 'idle', name: 'idle second', work: idle, operations: undefined });
    for (const kind of kinds) {
      if (!hasTime(round)) break;
      const { work, result } = await meter.measure(() => playBatch(kind));
      const name = nameOperation(kind, kinds);
      const { timesMs, codes } = result;
      if (timesMs.length === 0 || codes.length > MAX_FAILED_SHARE * timesMs.length) {
        failures.set(name, `single operations failed after the load${codes[0] === undefined ? '' : `, with ${codes[0]}`}`);
        continue;
      }
      const through = findEntry(work, replicas, system.roles?.leader(replicas[0]?.service));
      const totals = { aloneMs: findTimeAlone(timesMs, replicas.length) };
      samples.push({ kind: 'operation', name, through, work: subtractIdle(work, idle), operations: timesMs.length, totals });
    }
  }
  const missing = kinds.map((kind) => nameOperation(kind, kinds)).filter((name) => !samples.some((each) => each.name === name));
  const notSeen = missing.map((what) => ({ what, reason: failures.get(what) ?? 'the other operations left it no time' }));
  const idle = joinPeriods(samples.flatMap(({ kind, work }) => (kind === 'idle' ? work : [])));
  return signal.aborted ? { samples: [], idle: undefined, notSeen: [] } : { samples, idle, notSeen };
}

/** Returns a name such as 'each write'. The load is added only if another one has an operation of that name. */
function nameOperation({ load, name }: OperationKind, kinds: readonly OperationKind[]): string {
  const isShared = kinds.some((other) => other.name === name && other.load !== load);
  return `each ${name === 'function' ? 'iteration' : name}${isShared ? ` of ${load}` : ''}`;
}
