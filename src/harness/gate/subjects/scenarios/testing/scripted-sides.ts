// Gives a gate two systems that do what a test says. No program starts, and time is virtual.

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { onTestFinished, vi } from 'vitest';
import { Random } from '../../../../../runtime/random.ts';
import type { ScenarioResult } from '../../../../result/schema.ts';
import { LatencyHistogram } from '../../../../result/statistics/histogram.ts';
import { sampleRun } from '../../../../result/testing/sample-run.ts';
import type { ValidScenario } from '../../../../scenario/valid-scenario.ts';
import { validateScenario } from '../../../../scenario/validate.ts';
import { fakeSystem } from '../../../../survey/testing/fakes.ts';
import { SideLauncher } from '../side-launcher.ts';
import { readingOf, withQueries } from './counted.ts';
import { SHOP } from './simulated-service.ts';

export const WEB = {
  executor: 'constant-arrival-rate',
  rate: 1,
  duration: '30s',
  preAllocatedVUs: 2,
  workload: { kind: 'http', url: '/a' },
};
/** With this part, a result has too many failures to be timed. */
export const TOO_MANY_FAILURES = {
  thresholds: [{ metric: 'operations_failed', threshold: 'rate<0.01', observed: 0.5, passed: false, aborted: false }],
};
const SAMPLE = sampleRun().scenarios[0];

export function makeShop(more = {}): ValidScenario {
  return validateScenario(
    {
      name: 'shop',
      description: 'head',
      system: { kind: 'processes', services: { api: { command: ['api'] } } },
      loads: { web: WEB },
      ...more,
    },
    'test',
  );
}

export function histogramOf(...values: number[]): LatencyHistogram {
  const histogram = new LatencyHistogram();
  for (const value of values) histogram.record(value);
  return histogram;
}

/** Returns the result of a second in which the requests of `web` took `ms`. */
export function makeResult(more = {}, ms = 1): ScenarioResult {
  const [statistic] = SAMPLE.statistics;
  const responseTime = { ...statistic.responseTime, histogram: histogramOf(1_000 * ms).encode() };
  return {
    ...SAMPLE,
    status: 'complete',
    invalid: [],
    checks: [],
    faults: [],
    requests: [],
    phases: [{ phase: 'baseline', startMs: 0, endMs: 1_000 }],
    statistics: [{ ...statistic, load: 'web', phase: 'baseline', outcome: 'ok', count: 10, responseTime }],
    ...more,
  };
}

export function makeTestFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'windtunnel-scripted-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  return folder;
}

/**
 * Returns the context of a gate. Each callback gets the side, its scenario and the number of its start, from 0.
 * `serve` gives the single requests of one iteration, which takes ten seconds. `turn` gives the changes to a timed round.
 */
export function scriptSides({
  serve = () => withQueries(1, 1),
  turn = () => ({}),
  canStart = () => true,
  grow,
  warmUp = [],
  deaths = [],
  ...options
} = {}) {
  const { clock, signal, interrupt } = fakeSystem();
  const folder = makeTestFolder();
  const seen = { starts: [], running: 0, turns: [], wholeRuns: [], notes: [], steps: [] };
  const playTurn = (...args) => ({ result: makeResult(), routes: [], ...turn(...args) });
  const { prototype } = SideLauncher;
  const spies = [
    vi.spyOn(prototype, 'deaths', 'get').mockReturnValue(deaths),
    vi.spyOn(prototype, 'grow').mockImplementation(async (side) => grow(side)),
    vi.spyOn(prototype, 'explainGrowth').mockImplementation(async () => ({ dataGrowth: grow('head'), notes: ['profiled'] })),
    vi.spyOn(prototype, 'runWhole').mockImplementation(async (side, scenario, _, more) => {
      seen.wholeRuns.push([side, scenario.totalDurationMs, more]);
      return playTurn(side, scenario, 0);
    }),
  ];
  onTestFinished(() => spies.forEach((spy) => spy.mockRestore()));

  async function start(scenario: ValidScenario, { systemId }) {
    const side = systemId.split('-')[1];
    const args = [side, scenario, seen.starts.filter((each) => each === side).length];
    seen.starts.push(side);
    if (!canStart(...args)) throw new Error('no start');
    seen.running++;
    return {
      async play(slices) {
        seen.turns.push([side, slices]);
        return playTurn(...args);
      },
      async beginPass({ isProfiled = false } = {}) {
        const rounds = [];
        return {
          async playRound() {
            clock.advance(10_000);
            rounds.push(serve(...args));
            return 0;
          },
          read: async () => readingOf(rounds.flat(), { rounds: rounds.length, warmUp, links: [] }),
          endProfiles: async () => (isProfiled ? ['db has no profile'] : []),
        };
      },
      [Symbol.asyncDispose]: async () => void seen.running--,
    };
  }
  const { system } = SHOP;
  const trees = {
    checkout: folder,
    base: { folder: join(folder, 'base'), commit: 'a' },
    head: { folder: join(folder, 'head'), commit: 'b' },
  };
  return {
    seen,
    interrupt,
    clock,
    signal,
    folder,
    trees,
    start,
    sides: { base: { system }, head: { system } },
    random: new Random(1),
    cleanup: new AsyncDisposableStack(),
    gaps: [],
    onNote: (note: string) => seen.notes.push(note),
    onStep: (step: string) => seen.steps.push(step),
    ...options,
  };
}
