// Draws a workload, thresholds and a way in which a real server misbehaves. The server's own counts
// say what the exit code must be. Each run is judged with every pair of the thresholds.

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { systemClock } from '../../runtime/clock.ts';
import { Random } from '../../runtime/random.ts';
import { isNightly } from '../../runtime/testing/nightly.ts';
import { exitOf } from '../report/text/verdict/exit.ts';
import type { ScenarioResult } from '../result/schema.ts';
import { runScenario } from '../run/run.ts';
import { loadScenarios } from '../scenario/discover.ts';
import { defaultThresholds } from './default-thresholds.ts';
import { type Draw, DRAWN_SCRIPT, type Shape, SHAPES } from './testing/drawn-scenario.ts';
import { type Misbehaviour, type MisbehavingServer, misbehavingServer, type Route } from './testing/misbehaving-server.ts';

const SEED = Number(process.env['VERDICT_SEED'] ?? (isNightly ? Math.floor(systemClock.wallTime()) % 1e9 : 1));
const ROUNDS = isNightly ? 8 : 1;

interface Trial {
  readonly shape: Shape;
  readonly misbehaviour?: Misbehaviour;
  readonly hasFault?: boolean;
}

const FLOWS: readonly Shape[] = ['flow', 'step', 'stream', 'forgetful-flow', 'script'];

function failing(random: Random, shapes: readonly Shape[], route: Route, every: number, afterFault = false): Trial {
  const shape = random.pick(shapes);
  const how = random.pick(
    shape === 'stream' ? (['no-event', 'half-an-event'] as const) : (['status', 'reset', 'half-a-body'] as const),
  );
  return { shape, misbehaviour: { route, how, every, afterFault }, hasFault: afterFault };
}

/** Each default is the only one that notices one of these. The rest of a trial is drawn. */
const KINDS: Record<string, (random: Random) => Trial> = {
  'a healthy server': (random) => ({ shape: random.pick(SHAPES) }),
  'a healthy server and a fault': (random) => ({ shape: random.pick(['two-loads', 'mix', ...FLOWS]), hasFault: true }),
  'a few failures': (random) => failing(random, ['two-loads', 'mix', ...FLOWS], 'common', 80),
  'a few wrong responses': (random) => ({
    shape: random.pick(FLOWS),
    misbehaviour: { route: 'common', how: 'wrong', every: 80 },
  }),
  'a small load with one failure': (random) => failing(random, ['two-loads'], 'rare', 12),
  'a small load that always fails': (random) => failing(random, ['two-loads'], 'rare', 1),
  'a rare choice that always fails': (random) => failing(random, ['mix'], 'rare', 1),
  'a rare request that always fails': (random) => failing(random, FLOWS, 'rare', 1),
  'a rare subject that often fails': (random) => failing(random, ['mix', ...FLOWS], 'rare', 2),
  'a rare check that never passes': (random) => ({
    shape: random.pick(FLOWS),
    misbehaviour: { route: 'rare', how: 'wrong', every: 1 },
  }),
  'a broken route whose errors the flow catches': (random) => failing(random, ['catching-flow'], 'rare', 1),
  'connections that are dropped': () => ({ shape: 'websocket', misbehaviour: { route: 'common', how: 'drop', every: 200 } }),
  'a route that never recovers': (random) => failing(random, ['two-loads', 'mix', 'catching-flow', ...FLOWS], 'rare', 1, true),
  'a rare request of a script that often fails': (random) => failing(random, ['script'], 'rare', 2),
  'some failures that the flow catches': (random) => failing(random, ['catching-flow'], 'rare', 2),
};

/** A threshold, and what it means to its author. It holds in every trial, unless everything fails. */
interface Wish {
  readonly metric: string;
  readonly threshold: string;
  /** The responses that it allows, as long as the route has some success. */
  readonly allows?: 'failed' | 'wrong';
  /** With this, it allows them only on one route, and there without any success. */
  readonly route?: Route;
  readonly isAfterFault?: boolean;
}

function wishesFor({ shape, hasFault }: Trial): Wish[] {
  const isFlow = shape !== 'two-loads' && shape !== 'mix' && shape !== 'websocket';
  const named = (metric: string, threshold: string, allows: Wish['allows']): Wish[] =>
    (['common', 'rare'] as const).map((route) => ({ metric: metric.replace('ROUTE', route), threshold, allows, route }));
  return [
    // A busy generator can limit a closed loop, and then no time is judged. Only trials with a fault have an open loop.
    ...(hasFault === true ? [{ metric: 'response_time', threshold: 'max<600s' }] : []),
    { metric: 'operations', threshold: 'count>0' },
    { metric: 'errors{code:418}', threshold: 'count==0' },
    { metric: 'operations_failed', threshold: 'rate<0.999', allows: 'failed' },
    { metric: 'operations_failed{phase:baseline}', threshold: 'rate<0.999', allows: 'failed' },
    ...(shape === 'mix' ? named('operations_failed{operation:ROUTE}', 'rate<=1', 'failed') : []),
    ...(isFlow ? named('checks{name:ROUTE}', 'rate>=0', 'wrong') : []),
    ...(isFlow
      ? [{ metric: 'checks', threshold: 'count>0' }, { metric: 'checks', threshold: 'rate>0.5', allows: 'wrong' } as const]
      : []),
    ...(hasFault === true ? [{ metric: 'operations_failed{phase:after}', threshold: 'rate<=1', isAfterFault: true }] : []),
  ];
}

/** Says from the server's counts whether the run must fail. Undefined if the counts are too small to say. */
function mustFail({ shape, misbehaviour }: Trial, server: MisbehavingServer, wishes: readonly Wish[]): boolean | undefined {
  if (misbehaviour === undefined) return false;
  const { served, ...bad } = server.counts[misbehaviour.route];
  const what = misbehaviour.how === 'wrong' ? 'wrong' : 'failed';
  if (misbehaviour.afterFault === true) {
    if (wishes.some(({ isAfterFault }) => isAfterFault)) return undefined;
    return server.servedBeforeFault() >= 25 && bad.failed >= 60 ? true : undefined;
  }
  if (shape === 'catching-flow' && bad[what] < served) return false;
  const allowing = wishes.filter(({ allows, route = misbehaviour.route }) => allows === what && route === misbehaviour.route);
  if (bad[what] === served) return served >= 5 ? allowing.every(({ route }) => route === undefined) : undefined;
  if (allowing.length > 0) return false;
  const share = shape === 'websocket' ? server.connections.dropped / server.connections.opened : bad[what] / served;
  const isWholeLoad = shape === 'two-loads' || misbehaviour.route === 'common';
  return share >= 0.01 && (isWholeLoad || bad[what] >= 4) ? true : undefined;
}

const folder = mkdtempSync(join(tmpdir(), 'windtunnel-oracle-'));
writeFileSync(join(folder, 'drawn.js'), DRAWN_SCRIPT);
afterAll(() => rmSync(folder, { recursive: true, force: true }));

async function run(name: string, draw: Draw, seed: number): Promise<ScenarioResult> {
  const file = join(folder, `${name}.scenario.mjs`);
  const helper = new URL('testing/drawn-scenario.ts', import.meta.url).href;
  writeFileSync(
    file,
    `import { drawnScenario } from '${helper}'; export { tellServer } from '${helper}'; export default drawnScenario(${JSON.stringify(draw)});`,
  );
  const [scenario] = await loadScenarios([file], '.');
  const options = { folder: join(folder, name), seed, clock: systemClock, signal: new AbortController().signal };
  return runScenario(scenario as NonNullable<typeof scenario>, { ...options, onStep() {}, onProgress() {} });
}

/** Returns the result as it would be with only these of its thresholds. */
function withOnly(result: ScenarioResult, wishes: readonly Wish[]): ScenarioResult {
  const own = result.thresholds.filter(
    (each) =>
      each.isDefault !== true && wishes.some(({ metric, threshold }) => metric === each.metric && threshold === each.threshold),
  );
  const { loads, subjects = [] } = result;
  const defaults = defaultThresholds({ loads, subjects, thresholds: own, saturatedLoad: undefined, isWhole: true });
  return { ...result, thresholds: [...own, ...defaults] };
}

const trials = Array.from({ length: ROUNDS }, () => Object.entries(KINDS))
  .flat()
  .map(([kind, draw], at) => ({ kind, at, trial: draw(new Random(SEED).fork(String(at))) }));

test.for(trials)(`the exit code agrees with the server: $kind, $trial.shape (VERDICT_SEED=${SEED})`, async ({ at, trial }) => {
  await using server = await misbehavingServer(trial.misbehaviour);
  const wishes = wishesFor(trial);
  const thresholds = Object.fromEntries(
    [...Map.groupBy(wishes, ({ metric }) => metric)].map(([metric, all]) => [metric, all.map(({ threshold }) => threshold)]),
  );
  const draw = { shape: trial.shape, address: server.address, hasFault: trial.hasFault === true, thresholds };
  const result = await run(`trial-${at}`, draw, SEED + at);
  expect(result.status, result.statusReason).toBe('complete');
  // A starved machine may have had no success before the fault. With this message, the test is repeated.
  expect(
    result.faults.filter(({ proof }) => !proof.proven),
    'INVALID: the fault was not proven',
  ).toEqual([]);
  expect(withOnly(result, wishes).thresholds).toEqual(result.thresholds);

  const pairs = wishes.flatMap((first, index) => wishes.slice(index).map((second) => [first, second]));
  const wrong = [[], ...pairs].flatMap((some) => {
    const judged = withOnly(result, some);
    const { code, reasons } = exitOf({ status: 'complete', microbenchmarks: [], scenarios: [judged] });
    // A threshold on a check that was never made is undecided.
    const open = judged.thresholds.filter(({ passed, isDefault }) => !passed && isDefault !== true);
    const expected = open.some(({ observed }) => observed !== undefined) || mustFail(trial, server, some);
    const isRight =
      expected === undefined ? open.length === 0 || code !== 0 : code === (expected ? 99 : open.length > 0 ? 96 : 0);
    return isRight ? [] : [{ thresholds: some.map(({ metric }) => metric), code, reasons, counts: server.counts }];
  });
  expect(wrong.slice(0, 3)).toEqual([]);
});
