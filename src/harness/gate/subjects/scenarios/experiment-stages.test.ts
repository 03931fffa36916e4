// The stages of a scenario's experiment: counts, growth, rounds, the confirmation of CPU times, and profiles.

import { describe, expect, test } from 'vitest';
import { VirtualClock } from '../../../../runtime/virtual-clock.ts';
import { makeRequests, repeat, requestAt } from '../../../observe/calls/testing/builders.ts';
import { makeMember } from '../../../observe/findings/testing/evidence.ts';
import { ScenarioExperiment } from './scenario-experiment.ts';
import { ASKED, failingWith, withCpuMs, withQueries } from './testing/counted.ts';
import { makeResult, makeShop, scriptSides, TOO_MANY_FAILURES, WEB } from './testing/scripted-sides.ts';

function create({ scenario = makeShop(), ...script } = {}) {
  const context = scriptSides(script);
  return { experiment: new ScenarioExperiment(scenario, context), context, seen: context.seen };
}
async function counted(script) {
  const created = create(script);
  await created.experiment.count(created.context);
  return created;
}
const HELD = { ...ASKED, figure: 'counts', answer: 'held' };
const loop = (side) => withQueries(1, side === 'head' ? 10 : 1);
const computing = (side) => withCpuMs(1, side === 'head' ? 30 : 10);
const row = (name, more) => ({
  load: 'web',
  name,
  count: 9,
  failed: 0,
  timed: 9,
  perSecond: 9,
  responseTime: { p50: 1 },
  ...more,
});
const withRows =
  (...requests) =>
  () => ({ result: makeResult({ requests }) });
const traced = (statements) => ({ routes: repeat(3, () => ({ service: 'api', route: 'GET /a', statements, calls: 0 })) });

describe('the counts', () => {
  test.for([
    [{}, { turnMs: 5_000 }, 2],
    [{ turnMs: 7 }, { turnMs: 7 }, 2],
    [{ countsOnly: true }, { countsOnly: true }, 2],
    [{ restart: true }, { restartedBecause: '--restart was given' }, 0],
    [
      { serve: computing },
      { turnMs: 5_000, routeCpu: [{ load: 'web', route: 'GET /a', service: 'api', base: 10, head: 30, grew: true }] },
      2,
    ],
    [
      { serve: () => makeRequests(1, { isEmptyList: true }) },
      { turnMs: 5_000, notes: [expect.stringMatching(/^1 route returned an empty list/)] },
      2,
    ],
    [{ serve: () => makeRequests(1, { isEmptyList: true }), growth: {}, onStep: undefined }, { turnMs: 5_000 }, 2],
  ])('are in the summary (%#)', async ([script, more, running]) => {
    const { experiment, seen } = await counted(script);
    expect([experiment.summary, experiment.answers, seen.running, seen.notes]).toStrictEqual([
      { name: 'shop', countedRoutes: 1, measures: [], ...more },
      [HELD],
      running,
      [],
    ]);
  });

  test('report their progress, and can be replaced once they exist', async () => {
    const { experiment, context, seen } = create();
    const questions = [HELD, HELD, { ...HELD, topic: 'link' }, { ...HELD, answer: 'not answered' }];
    experiment.replaceCounts({ questions });
    expect([experiment.answers, experiment.summary]).toStrictEqual([[], { name: 'shop', turnMs: 5_000, measures: [] }]);
    await experiment.count(context);
    experiment.replaceCounts({ questions });
    expect([experiment.answers, experiment.summary.countedRoutes]).toEqual([questions, 2]);
    expect(seen.steps.slice(2, 4)).toEqual(['shop, warming up', 'shop, counting single requests, iteration 1']);
  });

  test('are left out if one side has nothing to count', async () => {
    const { experiment, context, seen } = await counted({ baseScenario: { ...makeShop(), loads: {} }, countsOnly: true });
    expect([
      seen.starts,
      experiment.answers,
      await experiment.countRest(['row'], 1, context),
      await experiment.sampleRoutes(() => false, context),
      await experiment.profileRoutes(() => true, context),
      await experiment.judgeRouteCpu([], context),
    ]).toEqual([[], [], ['row'], [], [], []]);
  });

  test('that fail end the later stages without another start', async () => {
    const { experiment, context, seen } = create({ canStart: (side) => side === 'head', growth: {} });
    await expect(experiment.count(context)).rejects.toThrow('BASE: no start');
    await expect(experiment.play('first', context)).rejects.toThrow('BASE: no start');
    expect([
      await experiment.compareDataGrowth(context),
      experiment.isBroken('base'),
      experiment.isBroken('head'),
      seen.running,
    ]).toEqual([[], true, false, 0]);
    expect(seen.notes).toEqual([
      'shop runs whole and on fresh systems in every round, because both could not run at once (BASE: no start).',
    ]);
    expect(experiment.metrics[0].leastChange).toBeUndefined();
  });

  test.for([
    [{}, true],
    [{ minChange: 9 }, true],
    [{ minChange: 9.1 }, false],
    [{ acceptances: [{ benchmark: 'GET /a queries', ratio: 10 }] }, false],
    [{ thresholds: [{ benchmark: 'shop', change: '900%' }] }, false],
  ])('are clearly worse at ten times the queries, with %j: %s', async ([rules, expected]) => {
    const { experiment } = await counted({
      serve: (side) => [...loop(side), ...withQueries(1, side === 'head' ? 2 : 1, { name: 'GET /b' })],
      ...rules,
    });
    expect(experiment.isClearlyWorse).toBe(expected);
  });

  test('tell the rounds which routes to expect', async () => {
    const warmUp = [requestAt(0), requestAt(0, 1, { name: 'POST /login' }), requestAt(0, 1, { load: 'setup' })];
    const { experiment, context } = await counted({
      warmUp,
      serve: (side) => [requestAt(0, side === 'head' ? 30 : 10), requestAt(0, 10, { name: 'GET /b' })],
      turn: withRows(row('POST /login', { timed: 1 })),
    });
    await experiment.play('first', context);
    expect(experiment.metrics.slice(1, 4).map(({ id, leap, notRequired }) => [id, notRequired ?? leap.change])).toEqual([
      ['shop web: GET /a p50', Math.log(1.5)],
      ['shop web: GET /b p50', Math.log(3)],
      ['shop web: POST /login p50', 'only the first iteration of a user sends it'],
    ]);
  });

  test.for([
    [0, 'not answered'],
    [1, 'held'],
  ])('follow for a route that only rounds have seen, within %i ms', async ([budgetMs, answer]) => {
    let name = 'GET /a';
    const { experiment, context } = await counted({ serve: () => makeRequests(1, { name }), turn: withRows(row('GET /b')) });
    await experiment.play('first', context);
    name = 'GET /b';
    expect(await experiment.countRest([{ id: 'earlier' }], budgetMs, context)).toEqual([{ id: 'earlier' }]);
    expect(experiment.answers).toMatchObject([HELD, { name: 'shop web: GET /b', answer }]);
  });
});

test('each member that dies fails the scenario once', () => {
  const { experiment } = create({ deaths: repeat(2, () => ({ side: 'head', member: 'api', reason: 'api ended' })) });
  expect([experiment.isBroken('base'), experiment.isBroken('head'), experiment.answers]).toEqual([
    false,
    true,
    [
      {
        topic: 'scenario',
        name: 'shop',
        figure: 'survival of api in HEAD',
        answer: 'failed',
        exitCode: 1,
        summary: 'a service did not survive',
        reason: 'shop in HEAD: api ended',
      },
    ],
  ]);
});

test('thresholds that the gate does not judge are listed only with rounds, and unreached routes only with --counts-only', async () => {
  const shop = makeShop({ thresholds: { requests: ['rate>9'] } });
  const thresholds = ['GET /a', 'GET /b'].map((operation) => ({
    ...shop.thresholds[0],
    selector: { name: 'requests', tags: { operation } },
  }));
  const { experiment } = create({ scenario: shop });
  expect(experiment.answers).toEqual([
    { topic: 'threshold', name: 'shop requests rate>9', answer: 'outside the scope', reason: 'only `run` judges it' },
  ]);
  experiment.hasRounds = false;
  expect(experiment.answers).toEqual([]);
  const lost = await counted({
    scenario: { ...shop, thresholds },
    countsOnly: true,
    serve: (side) => (side === 'head' ? failingWith(1) : makeRequests(1)),
  });
  expect(lost.experiment.answers).toMatchObject([{ name: 'shop GET /b', answer: 'not answered' }]);
});

test.for([
  [{}, true],
  [{ countsOnly: true }, false],
  [{ restart: true }, false],
])('a ramp and a restart get a note with %j: %s', ([options, hasNote]) => {
  const scenario = makeShop({
    loads: { web: { executor: 'ramping-vus', startVUs: 2, stages: [{ duration: '9s', target: 6 }], workload: WEB.workload } },
  });
  expect(create({ scenario, ...options }).experiment.summary.notes).toEqual(
    hasNote ? ['The gate holds the load web at 4 users. --restart runs it as written.'] : undefined,
  );
  expect(create({ baseScenario: { ...scenario, hooks: { teardown: true } }, ...options }).seen.notes).toEqual(
    hasNote ? ['shop runs whole and on fresh systems in every round, because it has a teardown.'] : [],
  );
});

const SKIPPED = 'The timed load was skipped, because the growth test already keeps the gate from passing.';
test.for([
  [1, {}, [], true, 2],
  [100, {}, ['profiled', SKIPPED], false, 2],
  [100, { countsOnly: true }, ['profiled'], false, 0],
] as const)('a growth to %i ms, with %j', async ([lastMs, options, notes, hasRounds, running]) => {
  const grow = (side) => ({
    sizes: [10, 100, 1_000],
    routes: [
      {
        load: 'web',
        name: 'GET /a',
        causes: [],
        series: [{ quantity: 'CPU time', service: 'api', values: [1, 1, side === 'head' ? lastMs : 1] }],
      },
    ],
  });
  const { experiment, context, seen } = await counted({ grow, growth: { budgetMs: 1 }, serve: computing, ...options });
  expect(await experiment.compareDataGrowth(context)).toHaveLength(hasRounds ? 0 : 1);
  expect(experiment).toMatchObject({
    hasRounds,
    isClearlyWorse: !hasRounds,
    answers: [HELD, { topic: 'growth test' }],
    summary: { dataGrowth: { base: grow('base'), head: grow('head') }, notes: [expect.any(String), ...notes] },
  });
  expect([seen.running, (await experiment.judgeRouteCpu([], context)).length]).toEqual([running, hasRounds ? 1 : 0]);
});

describe('a round', () => {
  const quick = {
    requests: [{ load: 'web', p50: 1, count: 20, perSecond: 20 }],
    loads: [{ load: 'web', ok: 20, ended: 20, okPerSecond: 20 }],
  };

  test.for([
    [['base', 'head'], 0, 2, 1],
    [['base'], 15_000, 3, undefined],
  ])('is sliced only if both sides were quick in the warm-up: %j', async ([sides, warmupMs, warmUpTurns, slicedRounds]) => {
    const { experiment, context, seen } = create({
      scenario: { ...makeShop(), warmupMs },
      turn: (side) => sides.includes(side) && { result: makeResult(quick) },
    });
    await experiment.play('first', context);
    expect([seen.turns[0], ...seen.turns.slice(2 * warmUpTurns)]).toEqual([
      ['base', undefined],
      ...['base', 'head'].map((side, index) => [side, slicedRounds && { periodMs: 10_000, index }]),
    ]);
    expect(experiment.summary.slicedRounds).toBe(slicedRounds);
  });

  test.for([
    [['other', 'GET /a'], ['base', 'head'], true],
    [['other'], ['base', 'head'], false],
    [['GET /a'], ['base'], false],
  ])('with the gaps %j, and a route that fails in %j, counts: %s', async ([gaps, failing, counts]) => {
    const turn = (side) => ({
      ...traced(side === 'head' ? 9 : 1),
      result: makeResult({ ...TOO_MANY_FAILURES, requests: [row('GET /a', { failed: 9 })] }),
    });
    const { experiment, context } = await counted({
      gaps: gaps.map((benchmark) => ({ benchmark })),
      serve: (side) => (failing.includes(side) ? failingWith(1) : makeRequests(1)),
      turn,
    });
    const [p50] = await experiment.play('first', context);
    expect([p50 !== undefined, experiment.judgeSpans().length > 0, experiment.summary.measures.includes('calls')]).toEqual([
      counts,
      counts,
      counts,
    ]);
  });

  test("names HEAD's own counters, and applies the duration of --min-change", async () => {
    const turn = (side) => ({
      result: makeResult({
        loads: [],
        requests: [row('GET /a')],
        memberMetrics: [{ name: `${side}_queries_total`, kind: 'per second', at: [], series: [] }],
      }),
    });
    const { experiment, context } = create({ turn, minChangeMs: 1 });
    await experiment.play('first', context);
    expect([experiment.summary.notes, experiment.metrics.slice(0, 2).map(({ leastChange }) => leastChange)]).toEqual([
      [expect.stringContaining('head_queries_total')],
      repeat(2, () => expect.closeTo(Math.LN2)),
    ]);
  });

  test.for([
    ['a small slowdown', 1, {}, ['base', 'head', 'head', 'base'], true],
    ['a clear slowdown', 3, {}, ['base', 'head'], false],
    ['one that may be accepted', 3, { acceptances: [{ benchmark: 'other' }] }, ['base', 'head', 'head', 'base'], true],
    ['whole runs', 1, { restart: true }, [], true],
  ] as const)('that confirms %s judges memory only on fresh systems', async ([, headMs, options, starts, hasMemory]) => {
    const turn = (side) => ({
      result: makeResult(
        { requests: [{ count: 1, perSecond: 1 }], memberResources: [makeMember('api', { memoryBytes: 9 })] },
        side === 'head' ? headMs : 1,
      ),
    });
    const { experiment, context, seen } = create({ turn, ...options });
    const rounds = [];
    experiment.expectRerun(experiment.metrics);
    for (const kind of [...repeat(4, () => 'first'), 'rerun', 'rerun']) rounds.push(await experiment.play(kind, context));
    const memory = experiment.metrics.findIndex(({ measure }) => measure === 'resident');
    expect([seen.starts, [rounds[0][memory], rounds[5][0], rounds[5][memory]].map(Boolean)]).toEqual([
      starts,
      [true, true, hasMemory],
    ]);
    expect(seen.notes).toEqual(
      starts.length > 2
        ? [expect.stringMatching(/^Restarting BASE and HEAD to confirm on fresh systems that .*p50.* got worse\.$/)]
        : [],
    );
  });

  test.for([
    [{}, [], 5_000],
    [{ turn: () => traced(1) }, ['base', 'head'], 5_000],
    [{ restart: true }, ['base', 'head'], 30_000],
  ])('that explains is traced unless turns have shown no spans (%#)', async ([script, sides, durationMs]) => {
    const { experiment, context, seen } = create(script);
    await experiment.play('first', context);
    seen.wholeRuns.length = 0;
    expect(await experiment.growth(context)).toEqual([]);
    await experiment.profile('head', 'files', context);
    expect(seen.wholeRuns).toEqual([
      ...sides.map((side) => [side, durationMs, { traces: expect.any(Object) }]),
      ['head', durationMs, { profiles: true, folder: 'files' }],
    ]);
  });
});

describe('a rise of CPU time by 20 ms', () => {
  test.for([
    ['is confirmed', { minChangeMs: 20 }, ['slower'], 4, []],
    ['is below --min-change', { minChangeMs: 21 }, [], 2, []],
    [
      'shrinks below it',
      { minChangeMs: 20, serve: (side, _, start) => withCpuMs(1, side === 'head' ? 30 - start : 10) },
      [],
      4,
      [],
    ],
    [
      'stays open without new systems',
      { canStart: (side, _, start) => start === 0 || side === 'base' },
      ['undecided'],
      5,
      ['An error ended the comparison of CPU times: HEAD: no start'],
    ],
  ] as const)('%s', async ([, script, ...expected]) => {
    const { experiment, context, seen } = await counted({ serve: computing, ...script });
    expect([
      (await experiment.judgeRouteCpu([], context)).map(({ verdict }) => verdict),
      seen.starts.length,
      [...experiment.notes],
    ]).toEqual(expected);
  });

  test('is confirmed on the systems of a rerun, and not after an interrupt', async () => {
    const { experiment, context, seen } = await counted({ serve: computing });
    experiment.expectRerun(experiment.metrics);
    await experiment.play('rerun', context);
    expect([(await experiment.judgeRouteCpu([], context)).length, seen.starts.length]).toEqual([1, 4]);
    context.interrupt.abort();
    expect(await experiment.judgeRouteCpu([], context)).toEqual([]);
  });

  test.for([
    ['GET /a', {}, 15, 2],
    ['none', { restart: true }, 10, 0],
  ])('gets profiled iterations for 300 ms of the gain of the slower route %s', async ([slower, options, rounds, turns]) => {
    const serve = (side) => [...computing(side), ...withCpuMs(1, side === 'head' ? 40 : 10, {}, { name: 'GET /b' })];
    const { experiment, context, seen } = await counted({ serve, ...options });
    const routes = await experiment.profileRoutes(({ name }) => name === slower, { ...context, clock: new VirtualClock() });
    expect(routes).toMatchObject(
      ['GET /a', 'GET /b'].map((name) => ({
        base: { sent: rounds },
        head: { sent: rounds },
        unprofiled: { name, head: { sent: 3 } },
      })),
    );
    expect([[...experiment.notes], seen.turns.length, seen.running]).toEqual([
      ['In BASE, db has no profile.', 'In HEAD, db has no profile.'],
      turns,
      0,
    ]);
  });
});

test.for([
  [{}, [8]],
  [{ restart: true }, []],
  [{ virtualMachine: {} }, [3]],
] as const)('without a rise of CPU time, the profiled requests with %j are %j', async ([options, expected]) => {
  const { experiment, context } = await counted({ serve: () => withCpuMs(1, 10), ...options });
  expect(
    (await experiment.profileRoutes(() => true, { ...context, clock: new VirtualClock() })).map(({ head }) => head.sent),
  ).toEqual(expected);
});

test.for([
  [1, false, {}, 30],
  [1, true, {}, 3],
  [0, false, {}, 3],
  [1, false, { restart: true }, 3],
])(
  'requests with %i calls that suffice (%s), with %j, are sampled in %i iterations',
  async ([queries, suffice, options, rounds]) => {
    const { experiment, context } = await counted({
      serve: () => [requestAt(0, 1, { name: 'GET /b' }), requestAt(0), ...withQueries(1, queries)],
      ...options,
    });
    expect((await experiment.sampleRoutes(() => suffice, { ...context, clock: new VirtualClock() }))[0].head.sent).toBe(rounds);
  },
);
