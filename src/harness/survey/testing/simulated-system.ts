// A service `api` with a database in virtual time, whose true counts are known. It has timers, a worker and jobs after responses.

import { sleep } from '../../../runtime/clock.ts';
import { Random } from '../../../runtime/random.ts';
import { VirtualClock } from '../../../runtime/virtual-clock.ts';
import type { CallReport, LinkGap, ObservedCall } from '../../links/call-report.ts';
import { RouteNames } from '../../links/route-names.ts';
import type { SingleStep } from '../../load/generators/single-rounds.ts';
import type { SurveyLinks } from '../survey-links.ts';
import { type SurveyOutcome, surveyRoutes } from '../survey-routes.ts';
import { Survey } from '../survey.ts';

export interface Work {
  readonly statements: number;
  /** Default: the same statement as all other work has. */
  readonly name?: string;
}

export interface SimulatedRoute extends Work {
  readonly durationMs: number;
  /** Further statements in a round, counted from 0 for the warm-up. */
  readonly more?: (round: number) => number;
  readonly job?: Work & { readonly afterMs: number };
  readonly outcome?: (round: number) => 'ok' | 'fail' | 'info';
}

export interface SimulatedTimer extends Work {
  readonly periodMs: number;
  /** Default 'api'. */
  readonly service?: string;
}

export interface Simulation {
  readonly routes: readonly SimulatedRoute[];
  readonly timers?: readonly SimulatedTimer[];
  readonly isEncrypted?: boolean;
  /** The step at which the sender fails. */
  readonly failsAtStep?: number;
  readonly gaps?: readonly LinkGap[];
  readonly seed?: number;
}

const EPOCH_MS = 1_800_000_000_000;
const STATEMENT_MS = 0.4;

/** The routes are named `GET /0`, `GET /1` and so on. */
export async function surveySimulation(
  simulation: Simulation,
): Promise<SurveyOutcome & { survey: Survey; clock: VirtualClock; progress: string[] }> {
  const { routes, timers = [], isEncrypted = false, failsAtStep, gaps = [], seed = 1 } = simulation;
  const [clock, random] = [new VirtualClock(EPOCH_MS), new Random(seed)];
  let calls: ObservedCall[] = [];
  const work = (from: string, afterMs: number, { statements, name = 'SELECT ?' }: Work, stepMs = STATEMENT_MS): void => {
    for (let at = 0; at < statements; at++) {
      const startMs = clock.wallTime() + afterMs + at * stepMs;
      const call = { from, to: 'db', protocol: 'postgresql', kind: 'statement', name, connection: 1, rows: 1 } as const;
      calls.push({ ...call, startMs, endMs: startMs + stepMs / 2, requestBytes: 30, responseBytes: 70 });
    }
  };
  const dueMs = timers.map(({ periodMs }) => periodMs * random.float());
  const take = (): CallReport => {
    for (const [at, timer] of timers.entries())
      for (let atMs = dueMs[at] ?? 0; atMs <= clock.now(); dueMs[at] = atMs += timer.periodMs * (1 + 0.05 * random.float()))
        work(timer.service ?? 'api', atMs - clock.now(), timer);
    const { ended = [], open = [] } = Object.groupBy(calls, ({ endMs }) => (endMs <= clock.wallTime() ? 'ended' : 'open'));
    calls = open;
    const steps = ended.map(({ from, to, startMs }) => ({
      from,
      to,
      atMs: Math.floor(startMs),
      roundTrips: 1,
      bytes: 100,
      addedConnections: 0,
    }));
    return {
      totals: [],
      edges: [],
      connections: [],
      busyShare: 0,
      calls: isEncrypted ? [] : ended,
      unreadTraffic: isEncrypted ? steps : [],
    };
  };
  const links: SurveyLinks = {
    routeNames: new RouteNames(),
    serviceOf: String,
    hasLinks: true,
    unreadLinks: [],
    gaps,
    read: () => Promise.resolve(take()),
    describeRequest: ({ load, operation, outcome, code, sentMs: fromMs, atMs: toMs }) => ({
      load,
      operation,
      name: operation,
      code,
      fromMs,
      toMs,
      service: 'api',
      outcome: outcome === 'ok' ? 'ok' : outcome === 'fail' ? 'failed' : 'abandoned',
    }),
  };
  let [steps, round, next] = [0, 0, -1];
  const step = async (): Promise<SingleStep> => {
    if (++steps === failsAtStep) throw new Error('the generator ended');
    const [route, operation, sentMs] = [routes[next], `GET /${next++}`, clock.wallTime()];
    const empty = { requests: [], failures: [], hasCutThinkTime: false, isRoundOver: false };
    if (route === undefined) return empty;
    const [statements, outcome] = [route.statements + (route.more?.(round) ?? 0), route.outcome?.(round) ?? 'ok'];
    const durationMs = route.durationMs * (1 + 0.2 * random.float());
    work('api', 0.2, { ...route, statements }, Math.min(STATEMENT_MS, (durationMs - 0.2) / statements));
    await sleep(clock, durationMs);
    if (route.job !== undefined) work('api', route.job.afterMs, route.job);
    const isRoundOver = next === routes.length;
    if (isRoundOver) [round, next] = [round + 1, -1];
    const code = { ok: undefined, fail: '500', info: 'timeout' }[outcome];
    return { ...empty, isRoundOver, requests: [{ load: 'web', operation, outcome, code, sentMs, atMs: clock.wallTime() }] };
  };
  const survey = new Survey({ sender: { step, cancel() {} }, links, clock, signal: new AbortController().signal });
  const progress: string[] = [];
  const outcome = surveyRoutes(survey, { clock, onProgress: (text) => progress.push(text) });
  await clock.advanceAsync(3_600_000);
  return { ...(await outcome), survey, clock, progress };
}
