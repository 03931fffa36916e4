// Puts load on separate tables before the scenario starts. No statistic counts this load. New processes compile their code under
// their first requests: on two cores the median response time of the scenario `steady` fell from 300 ms to 6 ms within 12
// seconds, so its numbers measured JIT compilation. A closed loop is used, because requests at an arrival rate would pile up.

import { systemClock } from '../../../runtime/clock.ts';
import type { Random } from '../../../runtime/random.ts';
import { sum } from '../../../runtime/sum.ts';
import type { Tracer } from '../../../telemetry/tracer.ts';
import { cryptoIds } from '../../../telemetry/trace-ids.ts';
import { countedAs } from '../statistics/ended.ts';
import { runLoads } from '../users/run-loads.ts';
import { OperationIds } from '../users/operation-ids.ts';
import type { Share } from '../../workloads/executors/share.ts';
import type { WarmUp } from '../../result/schema.ts';
import { validateScenario } from '../../scenario/validate.ts';
import type { ValidScenario } from '../../scenario/valid-scenario.ts';
import type { connectDrivers, RunAddresses } from './connect.ts';
import { isFalling, WindowedMedian } from './settling.ts';

/** Suffix of the warm-up's tables and keys, which keeps them apart from those of the load. */
export const WARM_UP_NAMESPACE = '_warm_up';

const WINDOW_MS = 500;
/**
 * The warm-up ends when response times have not improved for this many windows. On two cores, the warm-up takes 4 to 8 seconds.
 */
const LOOK = 4;

const EACH = { executor: 'constant-vus', vus: 8, gracefulStop: '2s' };

/** Returns loads that read, write, compare-and-set and insert, as the checked workloads do. */
function loadsFor(durationMs: number): ValidScenario['loads'] {
  return validateScenario(
    {
      name: 'warm-up',
      description: 'A little of what scenarios ask of a cluster.',
      warmup: 0,
      loads: {
        registers: { ...EACH, duration: durationMs, workload: { kind: 'registers', keys: 20 } },
        elements: { ...EACH, duration: durationMs, workload: { kind: 'set' } },
      },
    },
    'the warm-up',
  ).loads;
}

export interface WarmUpOptions {
  readonly scenario: ValidScenario;
  readonly addresses: RunAddresses;
  readonly share: Share;
  readonly random: Random;
  readonly connect: typeof connectDrivers;
  /** The tracer of the load, because the tracing code must be JIT-compiled too, here and in the nodes. */
  readonly tracer: Tracer | undefined;
  readonly signal: AbortSignal;
}

/**
 * Runs the warm-up. Failures are reported, but no threshold judges them, because these operations are not the scenario's and may
 * be more demanding than the scenario's own.
 * @throws errors of `connect`
 */
export async function warmUp({ scenario, addresses, share, random, connect, tracer, signal }: WarmUpOptions): Promise<WarmUp> {
  const before = { ...scenario, loads: loadsFor(scenario.warmupLimitMs) };
  const namespace = `${addresses.namespace ?? ''}${WARM_UP_NAMESPACE}`;
  const drivers = await connect({ ...addresses, namespace, scenario: before, clock: systemClock, random, tracer });
  const settled = new AbortController();
  const medians: number[] = [];
  const counts = { ended: 0, failed: 0 };
  const windows = new WindowedMedian(0, WINDOW_MS, (median) => {
    medians.push(median);
    if (!isFalling(medians, LOOK)) settled.abort();
  });
  try {
    const { durationMs } = await runLoads({
      scenario: before,
      share,
      random,
      recorder: {
        record(event) {
          if (event.type === 'invoke') return;
          counts.ended++;
          if (countedAs(event).outcome !== 'ok') counts.failed++;
          if (event.type === 'ok') windows.add(event.atMs, event.atMs - event.sentMs);
        },
        scheduled() {},
        dropped() {},
      },
      invoke: drivers.invoke,
      // None of these traces is sampled, and their spans are never requested.
      ids: tracer && new OperationIds(cryptoIds.traceId(), 0),
      signal: AbortSignal.any([signal, settled.signal]),
    });
    const [firstP50Ms] = medians;
    const lastP50Ms = medians.at(-1);
    return {
      durationMs,
      settled: settled.signal.aborted,
      ...counts,
      ...(firstP50Ms !== undefined && lastP50Ms !== undefined && { firstP50Ms, lastP50Ms }),
    };
  } finally {
    await drivers.close();
  }
}

/** Combines the warm-up reports of several generators. The slowest generator decides. */
export function joinWarmUps(reports: readonly WarmUp[]): WarmUp | undefined {
  const [first] = reports.toSorted((a, b) => b.durationMs - a.durationMs);
  const ended = sum(reports, (report) => report.ended ?? 0);
  const failed = sum(reports, (report) => report.failed ?? 0);
  return first && { ...first, settled: reports.every(({ settled }) => settled), ended, failed };
}
