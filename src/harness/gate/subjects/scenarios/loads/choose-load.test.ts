import { describe, expect, test, vi } from 'vitest';
import { ExperimentError } from '../../../../compare/rounds/experiment.ts';
import { ASKED, failingWith, withQueries } from '../testing/counted.ts';
import { makeResult, makeShop, scriptSides, TOO_MANY_FAILURES, WEB } from '../testing/scripted-sides.ts';
import { chooseLoad, readLoadOfBase } from './choose-load.ts';

const OF_BASE =
  "HEAD's load has requests that BASE does not serve as expected, such as those to a new route. Both commits were therefore compared with BASE's load.";
const OWN =
  "Neither commit's load works in the other, so each was counted with its own. A count may have changed because the load asks for something else.";
const UNTIMED =
  'No load works in both commits, so response times and throughput were not compared. The CPU times of single requests were.';
const HELD = 'shop web: GET /a counts: held';
const NO_TIMES = 'shop times: outside the scope';
const failedTurn = () => ({ result: makeResult(TOO_MANY_FAILURES) });
const deaths = (side) => [{ side, member: 'api' }];

async function choose(scenario, ofBase, script) {
  const context = scriptSides(script);
  const { experiment, merged, failure } = await chooseLoad(scenario, ofBase, context);
  const answers = merged?.questions.map(({ name, figure, answer }) => `${name} ${figure ?? 'itself'}: ${answer}`);
  const { starts, turns, running } = context.seen;
  return {
    notes: [...experiment.notes],
    hasRounds: experiment.hasRounds,
    answers,
    added: merged?.added.map(({ name }) => name),
    failure,
    starts: starts.length,
    turns: turns.length,
    running,
  };
}

// 'head in base' is HEAD's load on the system of BASE. A trial takes six turns with its warm-up.
test.for([
  ['both work', {}, { notes: [], hasRounds: true, answers: [HELD], starts: 4, turns: 6, running: 0 }],
  [
    "BASE refuses HEAD's",
    { refused: ['head in base'] },
    { notes: [OF_BASE], hasRounds: true, answers: [HELD], turns: 12, running: 2 },
  ],
  ["BASE fails the checks of HEAD's", { unchecked: ['head in base'] }, { notes: [OF_BASE] }],
  ['both fail those checks', { unchecked: ['head in base', 'head in head'] }, { notes: [], answers: [HELD] }],
  [
    'HEAD fails its own',
    { refused: ['head in base'], unchecked: ['head in head'] },
    { notes: [OF_BASE], answers: [HELD, 'shop own load: not answered'] },
  ],
  [
    "each refuses the other's",
    { refused: ['head in base', 'base in head'] },
    { notes: [OWN, UNTIMED], hasRounds: false, answers: [HELD, NO_TIMES], starts: 6, running: 2 },
  ],
  ["HEAD fails the checks of BASE's", { refused: ['head in base'], unchecked: ['base in head'] }, { notes: [OWN, UNTIMED] }],
  [
    'no times are wanted',
    { refused: ['head in base', 'base in head'], countsOnly: true },
    { notes: [OWN], answers: [HELD], turns: 0 },
  ],
  ["BASE does not start with HEAD's", { unstarted: ['head in base'] }, { notes: [OWN, UNTIMED], failure: undefined }],
  ["HEAD does not start with BASE's", { refused: ['head in base'], unstarted: ['base in head'] }, { notes: [OWN, UNTIMED] }],
  [
    'BASE never starts',
    { unstarted: ['head in base', 'base in base'] },
    { failure: 'BASE: no start', answers: undefined, starts: 8 },
  ],
  [
    'the third start fails',
    { refused: ['head in base', 'base in head'], canStart: (_side, _load, start) => start < 2 },
    { failure: 'BASE: no start', notes: [] },
  ],
  ['a member of HEAD dies', { deaths: deaths('head') }, { answers: [HELD], starts: 2, turns: 0 }],
  ['a member of BASE dies', { deaths: deaths('base') }, { notes: [OWN, UNTIMED], turns: 0 }],
])('two versions of the load, if %s', async ([, { refused = [], unchecked = [], unstarted = [], ...more }, expected]) => {
  const isIn = (list, side, { description }) => list.includes(`${description} in ${side}`);
  const script = {
    serve: (...args) => (isIn(refused, ...args) ? failingWith(1, 400) : withQueries(1, 1)),
    turn: (...args) => isIn(unchecked, ...args) && failedTurn(),
    canStart: (...args) => !isIn(unstarted, ...args),
    ...more,
  };
  expect(await choose(makeShop(), makeShop({ description: 'base' }), script)).toMatchObject(expected);
});

test('a load that cannot be counted starts nothing', async () => {
  expect(await choose({ ...makeShop(), loads: {} }, makeShop(), {})).toMatchObject({ starts: 0, answers: undefined });
});

describe('a load without a version of BASE', () => {
  const fails = (name, side) => name === 'GET /broken' || (name === 'GET /new' && side === 'base');
  const serving =
    (routes) =>
    (side, { loads }) =>
      Object.keys(loads).flatMap((load) =>
        routes[load].flatMap((name) =>
          fails(name, side) ? failingWith(1, 404, { load, name }) : withQueries(1, 1, { load, name }),
        ),
      );
  const twoLoads = makeShop({ loads: { web: WEB, more: WEB } });
  const inBase = (side) => side === 'base' && failedTurn();

  test.for([
    [
      'has no new route',
      ['GET /a'],
      ['GET /b'],
      { turn: inBase, planWithout: async () => makeShop() },
      { notes: [], starts: 2, turns: 0, added: [] },
    ],
    ['tolerates failures', ['GET /a'], ['GET /new'], {}, { notes: [], starts: 2, turns: 6, added: ['GET /new'] }],
    ['fails in HEAD too', ['GET /a'], ['GET /new'], { turn: failedTurn }, { notes: [], starts: 2 }],
    [
      'has new routes in a load of their own',
      ['GET /a'],
      ['GET /new'],
      { turn: inBase },
      { notes: [], starts: 4, running: 2, hasRounds: true, added: ['GET /new'] },
    ],
    ['has them beside others', ['GET /a'], ['GET /new', 'GET /b'], { turn: inBase }, { notes: [UNTIMED], starts: 2 }],
    ['has only new routes', ['GET /new'], ['GET /new'], { turn: inBase }, { notes: [UNTIMED], starts: 2 }],
    [
      'has lost a member',
      ['GET /a'],
      ['GET /new'],
      { turn: inBase, deaths: deaths('base'), planWithout: async () => makeShop() },
      { notes: [], starts: 2, turns: 0 },
    ],
    [
      'cannot drop the route after all',
      ['GET /a'],
      ['GET /new', 'GET /broken'],
      { turn: inBase, planWithout: async () => twoLoads },
      { starts: 4, hasRounds: false },
    ],
  ] as const)('%s', async ([, web, more, script, expected]) =>
    expect(await choose(twoLoads, undefined, { serve: serving({ web, more }), ...script })).toMatchObject(expected),
  );

  test('is planned again without the requests that BASE fails', async () => {
    const planWithout = vi.fn<() => Promise<unknown>>(async () => makeShop());
    expect(
      await choose(twoLoads, undefined, { serve: serving({ web: ['GET /a'], more: ['GET /new', 'GET /broken'] }), planWithout }),
    ).toMatchObject({
      notes: ['GET /new is left out: it works only in HEAD.', 'GET /broken is left out: it fails in both commits.'],
      answers: [HELD, 'shop GET /new itself: outside the scope', 'shop GET /broken itself: outside the scope'],
      added: ['GET /new'],
      starts: 4,
      running: 2,
    });
    expect(planWithout).toHaveBeenCalledExactlyOnceWith([
      { operation: 'GET /new', reason: 'it works only in HEAD' },
      { operation: 'GET /broken', reason: 'it fails in both commits' },
    ]);
  });

  test('loses the thresholds of a load that is dropped', async () => {
    const scenario = makeShop({
      loads: { web: WEB, more: WEB },
      thresholds: { 'requests{load:web}': ['rate>9'], 'requests{load:more}': ['rate>9'] },
    });
    const { experiment } = await chooseLoad(
      scenario,
      undefined,
      scriptSides({ serve: serving({ web: ['GET /a'], more: ['GET /new'] }), turn: inBase }),
    );
    expect(experiment.answers.map(({ name }) => name)).toEqual([ASKED.name, 'shop requests{load:web} rate>9']);
  });
});

test("BASE's load gets the name of HEAD's, and only an expected error becomes a note", async () => {
  const read = (findLoadOfBase) => readLoadOfBase({ name: 'shop' }, { findLoadOfBase });
  expect([
    await read(),
    await read(async () => ({ name: 'old', loads: {} })),
    await read(() => Promise.reject(new ExperimentError('no file'))),
  ]).toEqual([{}, { ofBase: { name: 'shop', loads: {} } }, { problem: "BASE's load could not be used: no file" }]);
  await expect(read(() => Promise.reject(new Error('a bug')))).rejects.toThrow('a bug');
});
