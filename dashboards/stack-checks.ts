// Checks that Grafana's panels and Jaeger's traces show a run with a crash correctly.

import type { ScenarioResult } from '../src/harness/result/schema.ts';
import type { Clock } from '../src/runtime/clock.ts';
import { sum } from '../src/runtime/sum.ts';
import { poll } from '../src/runtime/wait.ts';
import { ApiError, findTraces, type Grafana, type Point } from './grafana-api.ts';

export interface StackCheck {
  readonly what: string;
  readonly seen: string;
  readonly isRight: boolean;
}

export interface Stack {
  readonly grafana: Grafana;
  /** Address without a path. */
  readonly jaegerUrl: string;
  readonly clock: Clock;
  /** How long to wait for spans, in milliseconds. Default: 60,000. */
  readonly patienceMs?: number;
}

/** Maximum delay of the last scrape. */
const MARGIN_MS = 5_000;

/** @param result scenario in which nodes, including the leader, crashed and came back */
export async function checkStack(result: ScenarioResult, stack: Stack): Promise<StackCheck[]> {
  const { grafana } = stack;
  const startMs = Date.parse(result.startedAt);
  const load = { fromMs: startMs, toMs: startMs + Math.floor(result.durationMs) };
  const failed = sum(result.failures, ({ count }) => count);
  const crashed = result.faults.flatMap(({ nodes }) => nodes).length;

  const check = async (what: string, observe: () => Promise<Omit<StackCheck, 'what'>>): Promise<StackCheck> => ({
    what,
    ...(await observe().catch((error: unknown) => {
      if (!(error instanceof ApiError)) throw error;
      return { seen: error.message, isRight: false };
    })),
  });
  const panel = (uid: string, title: string, isRight: (values: readonly number[]) => boolean, range = load) =>
    check(title, async () => {
      const points = await grafana.panel(uid, title, range);
      return { seen: courseOf(points), isRight: isRight(points.map(({ value }) => value)) };
    });
  const counted = (title: string, count: number) =>
    panel('windtunnel-harness', title, (values) => values.at(-1) === count, { ...load, toMs: load.toMs + MARGIN_MS });

  return [
    // An election may fit between two scrapes, so 0 need not appear.
    await panel('windtunnel-overview', 'Leaders', (values) => values.at(-1) === 1 && Math.max(...values) === 1),
    await panel('windtunnel-overview', 'Nodes down', (values) => values.at(-1) === 0 && Math.max(...values) >= crashed),
    await panel('windtunnel-overview', 'Errors', (values) => Math.max(...values) > 0),
    await counted('Succeeded', result.totals.ok),
    await counted('Failed', failed),
    await check('a trace from the load to the nodes', () => checkTrace(stack, load)),
  ];
}

/** Waits until Jaeger has a trace of several services, and checks that Grafana shows all of them. */
async function checkTrace(stack: Stack, range: { fromMs: number; toMs: number }): Promise<Omit<StackCheck, 'what'>> {
  const { grafana, jaegerUrl, clock, patienceMs = 60_000 } = stack;
  let traceCount = 0;
  const whole = await poll(clock, { intervalMs: 1_000, timeoutMs: patienceMs }, async () => {
    const traces = await findTraces(jaegerUrl, 'windtunnel', range);
    traceCount = traces.length;
    return traces.find(({ services }) => services.length > 1);
  });
  if (whole === undefined) return { seen: `${traceCount} traces, none of several services`, isRight: false };
  const shown = await grafana.servicesOfTrace(whole.traceId);
  return { seen: `${whole.traceId}: ${shown.join(', ')}`, isRight: shown.length === whole.services.length };
}

/** Such as '1, 0, 1': the values without repetition. Shows the last eight. */
function courseOf(points: readonly Point[]): string {
  const changes = points
    .filter(({ value }, at) => value !== points[at - 1]?.value)
    .map(({ value }) => Number(value.toPrecision(3)));
  return changes.length === 0 ? 'nothing' : `${changes.length > 8 ? '..., ' : ''}${changes.slice(-8).join(', ')}`;
}
