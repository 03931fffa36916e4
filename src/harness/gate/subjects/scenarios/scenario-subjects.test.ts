import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { ExperimentError } from '../../../compare/rounds/experiment.ts';
import { makeRequests } from '../../../observe/calls/testing/builders.ts';
import { listScenarioSubjects } from './scenario-subjects.ts';
import { failingWith, withCpuMs, withQueries } from './testing/counted.ts';
import { makeShop, scriptSides } from './testing/scripted-sides.ts';

/** The scenario's file is in neither commit, so both sides get its system. */
async function prepare({ scenario, ...script } = {}) {
  const context = scriptSides(script);
  const scenarios = [{ ...makeShop(), module: join(context.folder, 'shop.ts'), ...scenario }];
  const group = await listScenarioSubjects(
    { ...context, scenarios },
    { acceptances: script.acceptances ?? [], thresholds: [] },
  ).prepare();
  const rows = (await group.count()).map(
    ({ id, verdict, reason }) => `${id} ${verdict}${reason === undefined ? '' : `: ${reason}`}`,
  );
  return { group, rows, summary: group.describe().scenarios[0], ...context.seen };
}
const inHead = (requests) => (side) => (side === 'head' ? requests : withQueries(1, 1));
const countsOnly = true;

test.for([
  ['equal counts', { countsOnly }, []],
  ['a loop', { serve: inHead(withQueries(1, 9)) }, ['shop web: GET /a statements slower']],
  ['failures that rounds will find', { serve: inHead(failingWith(1)) }, []],
  ['failures without rounds', { countsOnly, serve: inHead(failingWith(1)) }, ['shop web: GET /a failures slower']],
  ['an open route', { countsOnly, serve: () => failingWith(1), warmUp: makeRequests(1, { name: 'POST /login' }) }, []],
  [
    'only a login',
    { countsOnly, serve: () => [], warmUp: makeRequests(1) },
    ['shop counts undecided: no request succeeded three times on both sides: try the load with `run --once`'],
  ],
  [
    'nothing to count',
    { countsOnly, scenario: { loads: {} } },
    ['shop counts undecided: checked workloads and private networks are counted only for a cluster: remove --counts-only'],
  ],
  ['a HEAD that does not start', { countsOnly, canStart: (side) => side === 'base' }, ['shop counts failed: HEAD: no start']],
])('the rows for %s', async ([, script, expected]) => {
  const { rows, group, running, summary } = await prepare(script);
  expect([rows, group.experiments.length, running]).toEqual(script.countsOnly ? [expected, 0, 0] : [expected, 1, 2]);
  expect([summary.notes, summary.addedRoutes, summary.removedRoutes]).toEqual([undefined, undefined, undefined]);
});

test.for([
  [{}, 2],
  [{ minChange: 20 }, 0],
  [{ onNote: undefined }, 0],
])('a count that fails the gate is printed before the rounds, with %j', async ([rules, lines]) => {
  expect((await prepare({ serve: inHead(withQueries(1, 9)), ...rules })).notes).toHaveLength(lines);
});

test.for([
  [404, [], [{ name: 'GET /base' }]],
  [500, ['shop web: GET /base failures slower'], undefined],
])("a route of BASE's load that gets %i from HEAD", async ([status, expected, removed]) => {
  const serve = (side, { description }) =>
    side === 'head' && description === 'base'
      ? failingWith(1, status, { name: 'GET /base' })
      : withQueries(1, 1, { name: `GET /${description}` });
  const { rows, summary, group, notes } = await prepare({ serve, findLoadOfBase: async () => makeShop({ description: 'base' }) });
  expect([rows, summary.removedRoutes, group.answers().length, notes[0]]).toEqual([
    expected,
    removed,
    removed ? 2 : 1,
    "The load differs between the commits, so BASE's load is tried too, on fresh systems.",
  ]);
});

const NEW = [{ name: 'GET /a', counts: [{ quantity: 'statements', median: 1 }], findings: [] }];
test("a new route, and a problem with BASE's load, are in the summary", async () => {
  const { summary } = await prepare({
    serve: (side) => (side === 'base' ? failingWith(1) : withQueries(1, 1)),
    findLoadOfBase: () => Promise.reject(new ExperimentError('no file')),
  });
  expect(summary).toMatchObject({ addedRoutes: NEW, notes: ["BASE's load could not be used: no file"] });
});

describe('a BASE that does not start', () => {
  test.for([
    [['head'], [expect.stringMatching(/^BASE does not run\. If this change adds or repairs the system/)]],
    [[], undefined],
  ])('gets advice if HEAD does (%#)', async ([starting, notes]) => {
    expect(
      (await prepare({ canStart: (side) => starting.includes(side), gaps: [{ benchmark: 'other' }] })).summary.notes,
    ).toEqual(notes);
  });

  const failed = (why) => ({
    answer: 'failed',
    exitCode: 1,
    summary: 'failed',
    reason: `shop does not work in HEAD either: ${why}`,
  });
  test.for([
    [{}, { answer: 'held' }, NEW],
    [{ serve: () => failingWith(1) }, failed('GET /a always fails'), [{ ...NEW[0], counts: [] }]],
    [{ serve: () => [] }, failed('no request could be counted'), []],
    [{ canStart: () => false }, failed('no start'), []],
  ] as const)('may be accepted, and HEAD is then tried alone (%#)', async ([script, answer, addedRoutes]) => {
    // BASE gets three attempts. Its later starts have the system of HEAD.
    const { group, summary, running } = await prepare({
      canStart: (side, _, start) => side === 'head' || start >= 3,
      gaps: [{ benchmark: 'other' }, { benchmark: 'BASE' }],
      ...script,
    });
    expect([summary, running]).toEqual([{ name: 'shop', measures: [], notCompared: 'without BASE', addedRoutes }, 0]);
    expect(group.answers()).toEqual([
      { topic: 'commit', name: 'BASE', figure: 'shop', answer: 'not answered', reason: 'BASE: no start' },
      { topic: 'commit', name: 'HEAD', figure: 'shop', ...answer },
    ]);
  });
});

test('the later stages reach each experiment', async () => {
  const { group } = await prepare({ serve: (side) => withCpuMs(1, side === 'head' ? 30 : 10) });
  const rows = [{ id: 'other', verdict: 'same' }];
  expect([group.cost, await group.countRest(rows, 1), await group.confirm([]), await group.explain(rows)]).toMatchObject([
    { roundMs: 2 * (30_000 + 16_000) },
    rows,
    [{ measure: 'cpu' }],
    rows,
  ]);
});

test('a gate without scenarios describes none', async () => {
  const lists = { acceptances: [], thresholds: [] };
  const listing = listScenarioSubjects({ scenarios: [] }, lists);
  expect([
    listing.isEmpty,
    listScenarioSubjects({ scenarios: [{}] }, lists).isEmpty,
    (await listing.prepare()).describe(),
  ]).toEqual([true, false, {}]);
});
