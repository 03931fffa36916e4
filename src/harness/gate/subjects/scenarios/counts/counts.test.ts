import { expect, test } from 'vitest';
import { Random } from '../../../../../runtime/random.ts';
import { VirtualClock } from '../../../../../runtime/virtual-clock.ts';
import type { Call } from '../../../../observe/calls/call.ts';
import type { RequestTraffic, SingleRequest } from '../../../../observe/calls/attribution.ts';
import type { SurveyReading } from '../../../../survey/survey.ts';
import { accept } from '../../../lists/accepted.ts';
import { ignoreSmallChanges } from '../../../lists/min-change.ts';
import type { Threshold } from '../../../lists/thresholds.ts';
import { findOpenFigures } from '../../../gate-verdict.ts';
import type { RunningSide } from '../running-side.ts';
import { ScenarioMetrics } from '../scenario-metrics.ts';
import { isMuchSlower, pairRoutes } from './counted-routes.ts';
import { judgeCounts } from './judge-counts.ts';
import { completeCounts, listUnreached } from './late-routes.ts';
import { planCounting } from './count-plan.ts';
import { FULL_PASS, FURTHER, playPassApart, playPassTogether } from './play-pass.ts';
import { findSlowerCalls } from './slower-calls.ts';

/** One request reads the orders, and then makes `items` further queries. */
interface Behaviour {
  readonly items?: number;
  readonly rows?: number;
  readonly bytes?: number;
  readonly rowBytes?: number;
  readonly ordersMs?: number;
  readonly ownMs?: number;
  readonly outcome?: 'ok' | 'failed';
  /** How often the request makes further statements. */
  readonly others?: Readonly<Record<string, number>>;
  /** Further queries for items, which a timer may have made. */
  readonly doubtful?: number;
  /** Replaces all statements. */
  readonly tls?: Partial<RequestTraffic>;
}

const LINK = { from: 'api', to: 'db' };

function createRequest({
  items = 0,
  rows = 20,
  bytes = 2_000,
  rowBytes = 0,
  ordersMs = 1,
  ownMs = 1,
  outcome = 'ok',
  others = {},
  doubtful = 0,
  tls,
}: Behaviour): SingleRequest {
  const call = (name: string, fromMs: number, ms: number, more: Partial<Call> = {}) =>
    ({ ...LINK, requestBytes: 0, kind: 'statement', name, fromMs, toMs: fromMs + ms, responseBytes: 0, ...more }) as Call;
  const loop = Array.from({ length: items }, (_, at) => call('SELECT items', ordersMs + at, 1));
  const further = Object.entries(others).flatMap(([name, length]) => Array.from({ length }, () => call(name, 0, 0)));
  const traffic = {
    roundTrips: 1,
    bytes: 100 * (tls?.roundTrips ?? 1),
    growsPool: false,
    ...tls,
  };
  const unread = new Map(tls && [['api -> db', traffic]]);
  const calls = tls
    ? []
    : [
        call('BEGIN', 0, 0, { role: 'control' }),
        call('SELECT orders', 0, ordersMs, { rows, responseBytes: rows * rowBytes }),
        ...loop,
        ...further,
      ];
  const window = { fromMs: 0, toMs: ordersMs + items + ownMs };
  return {
    load: 'web',
    name: 'GET /orders',
    operation: 'GET /orders',
    outcome,
    responseBytes: bytes,
    calls,
    doubtful: Array.from({ length: doubtful }, () => call('SELECT items', 0, 0)),
    unread,
    window,
    ...window,
  };
}

function read(behaviour: Behaviour | ((round: number) => Behaviour) = {}, length = 10): SurveyReading {
  const sent = Array.from({ length }, (_, round) =>
    createRequest(typeof behaviour === 'function' ? behaviour(round) : behaviour),
  );
  const unread = sent.some((each) => each.unread.size > 0) ? [{ ...LINK, cause: 'they use TLS', remedy: 'Turn it off.' }] : [];
  return {
    sent,
    single: sent.filter(({ outcome }) => outcome === 'ok'),
    hasLinks: true,
    links: [LINK],
    unread,
    gaps: [],
    rounds: length,
    warmUp: [],
    isTruncated: false,
  };
}

function judge(base: SurveyReading, head: SurveyReading, thresholds: Threshold[] = []) {
  const judged = judgeCounts('shop', { base, head }, thresholds);
  return { ...judged, needsMore: judged.needs.open.length > 0 };
}
const listChanges = (...args: Parameters<typeof judge>) =>
  judge(...args).changes.map(({ counted, base, head, verdict }) => `${counted?.quantity} ${base} ${head} ${verdict}`);

test.for<[Behaviour, Behaviour, ...string[]]>([
  [{}, {}],
  [{}, { items: 1 }, 'statements 1 2 same'],
  [{}, { items: 3 }, 'statements 1 4 same'],
  [{}, { items: 4 }, 'statements 1 5 slower'],
  [{ items: 19 }, { items: 29 }, 'statements 20 30 same', 'repeated statements 19 29 slower'],
  [{ items: 19 }, { items: 28 }, 'statements 20 29 same'],
  [{ items: 19 }, { items: 30 }, 'statements 20 31 slower'],
  [{ items: 20 }, {}, 'statements 21 1 faster'],
  [{}, { rows: 120 }, 'rows 20 120 same'],
  [{ rows: 0 }, { rows: 101 }, 'rows 0 101 slower'],
  [{ bytes: 100 }, { bytes: 900 }, 'response bytes 100 900 same'],
  [{}, { bytes: 40_000 }, 'response bytes 2000 40000 slower'],
  [{ rowBytes: 50 }, { rowBytes: 500 }],
  [{ rowBytes: 50 }, { rowBytes: 15_000 }, 'link bytes 1000 300000 slower'],
  [{ rowBytes: 50 }, { rowBytes: 50, rows: 6_000 }, 'rows 20 6000 slower'],
  [{ tls: {} }, { tls: {} }],
  [{ tls: {} }, { tls: { roundTrips: 2, bytes: 5_000 } }, 'round trips 1 2 same'],
  [{ tls: {} }, { tls: { roundTrips: 31 } }, 'round trips 1 31 slower'],
  [{ tls: {} }, { tls: { roundTrips: 31, bytes: 100 } }, 'round trips 1 31 slower'],
  [{ tls: {} }, { tls: { bytes: 300_000 } }, 'link bytes 100 300000 slower'],
  [{ tls: {} }, { tls: { doubtful: { roundTrips: 8, bytes: 800 } } }, 'round trips 1 9 undecided'],
  [{ tls: { doubtful: { roundTrips: 1, bytes: 100 } } }, { tls: { doubtful: { roundTrips: 1, bytes: 100 } } }],
  [{ doubtful: 2 }, { doubtful: 2 }],
  [{ doubtful: 12 }, { doubtful: 12 }],
  [{ doubtful: 12 }, { doubtful: 16 }, 'statements 1 17 undecided'],
  [{ doubtful: 12 }, { items: 8, doubtful: 12 }, 'statements 1 9 slower'],
  [{ doubtful: 1 }, { items: 8, doubtful: 12 }, 'statements 1 9 slower'],
  [{ doubtful: 12 }, { items: 8 }, 'statements 1 9 undecided'],
  [{ items: 20, doubtful: 1 }, { doubtful: 1 }, 'statements 21 1 faster'],
  [{ items: 20 }, { tls: { roundTrips: 22 } }],
  [{}, { tls: { roundTrips: 32 } }, 'round trips 2 32 slower'],
  [{ tls: { roundTrips: 2 } }, { items: 30 }, 'round trips 2 32 slower'],
])('%j becomes %j', ([base, head, ...changes]) => {
  expect(listChanges(read(base, 3), read(head, 3))).toEqual(changes);
});

test('an N+1 names its statement, and can be accepted up to a ratio', () => {
  const { changes, needsMore } = judge(read(), read({ items: 20 }));
  const benchmark = 'shop web: GET /orders statements';
  expect(changes).toMatchObject([{ id: benchmark, causes: [{ name: 'SELECT items', service: 'db', base: 0, head: 20 }] }]);
  expect(needsMore).toBe(false);
  const acceptUpTo = (ratio: number) =>
    changes.map((each) => accept(each, [{ benchmark, ratio, reason: 'x', commit: '0123456' }]).verdict);
  expect([21, 10].flatMap(acceptUpTo)).toEqual(['accepted', 'slower']);
});

test.for([
  ['**/* statements', '0%', 1, 'slower'],
  ['shop web: GET /orders statements', '2000%', 20, 'same'],
  ['shop web: GET /orders *', '10%', 1, 'same'],
  ['shop', '10%', 1, 'same'],
  ['shop', '3000%', 20, 'same'],
] as const)('the threshold %s of %s judges %d more queries as %s', ([benchmark, change, items, verdict]) => {
  expect(judge(read(), read({ items }), [{ benchmark, change }]).changes).toMatchObject([{ verdict }]);
});

test('counts that vary at random raise no alarm, and ask for more requests', () => {
  const random = new Random(1);
  const draw = () => read(() => ({ items: random.integer(0, 30) }), 5);
  const judged = Array.from({ length: 100 }, () => judge(draw(), draw())).filter(({ changes }) => changes.length > 0);
  expect(new Set(judged.map(({ changes, needsMore }) => `${changes[0]?.verdict} ${needsMore}`))).toEqual(
    new Set(['undecided true']),
  );
});

test('an N+1 over a list that grows in every round is found', () => {
  expect(
    judge(
      read(),
      read((round) => ({ items: round + 1 })),
    ).changes,
  ).toMatchObject([{ verdict: 'slower' }]);
});

const singles = (prefix: string, length = 60) => Object.fromEntries(Array.from({ length }, (_, at) => [prefix + at, 1]));
const readBusy = (others: Behaviour['others'] = {}) => read({ others: { ...singles('option'), ...others } });

test.for<[string, Behaviour['others'], Behaviour['others'], ...string[]]>([
  ['a new loop', {}, { meta: 10 }, 'meta 0 10'],
  ['a statement that becomes a loop', { meta: 1 }, { meta: 11 }, 'meta 1 11'],
  ['ten different statements', {}, singles('new', 10)],
  ['a reworded loop beside new statements', { old: 10 }, { meta: 10, ...singles('new', 8) }],
  ['statements that now share a text', singles('old', 10), { meta: 10 }],
  ['a reworded loop that grew', { old: 10 }, { meta: 20 }, 'meta 10 20'],
  ['a new loop beside a reworded one', { old: 20 }, { renamed: 20, meta: 5 }, 'meta 0 5'],
  ['a new loop beside reworded statements', singles('old', 20), { ...singles('new', 20), meta: 10 }, 'meta 0 10'],
])('among many statements: %s', ([, before, after, ...expected]) => {
  const failing = judge(readBusy(before), readBusy(after)).changes.filter(({ verdict }) => verdict !== 'same');
  expect(
    failing.map(({ causes, base, head, verdict }) => verdict === 'slower' && `${causes?.[0]?.name} ${base} ${head}`),
  ).toEqual(expected);
});

test('a reworded loop over lists of random length is not accused', () => {
  const random = new Random(2);
  const draw = (name: string) => read(() => ({ others: { [name]: random.integer(4, 40) } }));
  const verdicts = Array.from({ length: 50 }, () => judge(draw('old'), draw('new')).changes)
    .flat()
    .map(({ verdict }) => verdict);
  expect(new Set(verdicts)).toEqual(new Set(['undecided']));
});

test.for([
  ['GET /orders repeated queries', readBusy(), readBusy({ meta: 10 })],
  ['GET /orders round trips to db', read({ tls: {} }), read({ tls: { roundTrips: 10 } })],
  ['GET /orders bytes to and from db', read({ tls: { bytes: 9_000 } }), read({ tls: { bytes: 90_000 } })],
] as const)('the lists and --min-change apply to %s', ([benchmark, base, head]) => {
  const subjects = [...judge(base, head).changes];
  const fails = (ratio: number) =>
    [
      subjects.map((each) => accept(each, [{ benchmark, ratio, reason: 'x', commit: '0123456' }])),
      judge(base, head, [{ benchmark, change: `${100 * (ratio - 1)}%` }]).changes,
      ignoreSmallChanges({ subjects, counts: [] }, ratio - 1).subjects,
    ].map((all) => all.some(({ verdict }) => verdict === 'slower'));
  expect([fails(9), fails(11)]).toEqual([
    [true, true, true],
    [false, false, false],
  ]);
});

test('neither a growing pool nor the luck of a pipeline is a regression', () => {
  const connecting = read((round) => ({ tls: round < 7 ? { roundTrips: 7, growsPool: true } : {} }));
  expect(listChanges(read({ tls: {} }), connecting)).toEqual([]);
  const pipelined = (least: number, bytes = 3_000) => read((round) => ({ tls: { roundTrips: least + (round % 5), bytes } }));
  expect(listChanges(pipelined(1), pipelined(6))).toEqual([]);
  expect(listChanges(pipelined(1), pipelined(20))).toEqual(['round trips 3 22 undecided']);
  expect(listChanges(pipelined(1), pipelined(20, 9_000))).toEqual(['round trips 3 22 slower']);
});

test('a median that jumps between a hit and a miss leaves no doubt', () => {
  const cached = (misses: number) => read((round) => ({ items: round < misses ? 20 : 0 }), 30);
  expect(listChanges(cached(14), cached(16))).toEqual([]);
});

const NO_LINKS = { hasLinks: false, links: [] };
const OFF = { ...NO_LINKS, gaps: [{ reason: 'off' }] };
const BROKEN = { ...NO_LINKS, gaps: [{ reason: 'no start', isFailure: true }] };
const FIXED_ADDRESS = { links: [], gaps: [{ service: 'db', reason: 'db has a fixed IP address' }] };

test.for([OFF, BROKEN, FIXED_ADDRESS])('calls are not new if BASE has %j', (blind) => {
  expect(listChanges({ ...read(), ...blind }, read({ items: 20 }))).toEqual([]);
});

test.for<[Partial<SurveyReading>, Partial<SurveyReading>, ...string[]]>([
  [{}, {}, 'shop api -> db: held'],
  [NO_LINKS, NO_LINKS],
  [OFF, OFF, 'shop links: outside the scope'],
  [BROKEN, BROKEN, 'shop links: not answered'],
  [{}, BROKEN, 'shop links: not answered'],
  [FIXED_ADDRESS, FIXED_ADDRESS, 'shop links of db: outside the scope'],
  [{}, FIXED_ADDRESS, 'shop api -> db: not answered'],
])('the links of %j and %j', ([base, head, ...expected]) => {
  const { questions } = judge({ ...read(), ...base }, { ...read(), ...head });
  expect(questions.flatMap(({ topic, name, answer }) => (topic === 'link' ? `${name}: ${answer}` : []))).toEqual(expected);
});

const failing = read({ outcome: 'failed' });
const refused = { ...failing, sent: failing.sent.map((request) => ({ ...request, status: 401 })) };
const neverAlone = { ...read(), single: [] };
const truncated = { ...neverAlone, isTruncated: true };
const rare = (length: number, behaviour: Behaviour = {}, rounds = 30) => ({ ...read(behaviour, length), rounds });
const login = { ...rare(0), warmUp: read().sent };

test.for<[string, SurveyReading, SurveyReading, RegExp]>([
  ['is refused', refused, refused, /not answered.*GET .orders.*status 401.*Log in/],
  ['is new', failing, read(), /outside the scope.*only in HEAD/],
  ['always overlaps', neverAlone, neverAlone, /outside the scope.*alone/],
  ['overlaps only in HEAD', read(), neverAlone, /not answered.*HEAD overlapped/],
  ['makes too many calls', truncated, truncated, /not answered.*more calls/],
  ['mostly fails in HEAD', read(), read((round) => ({ outcome: round < 2 ? 'ok' : 'failed' })), /not answered.*8 of 10/],
  ['is rare', rare(1), rare(2), /held/],
  ['only BASE got', rare(1), rare(0), /not answered.*HEAD never/],
  ['only HEAD got', rare(0), rare(1), /not answered.*BASE never/],
  ['is a login', login, login, /outside the scope.*first iteration/],
])('a route that %s', ([, base, head, expected]) => {
  const { questions, losses } = judge(base, head);
  expect(questions[0]).toMatchObject({ topic: 'route', name: 'shop web: GET /orders', figure: 'counts' });
  expect([JSON.stringify(questions[0]), losses]).toEqual([expect.stringMatching(expected), []]);
});

test('a rare route gets more requests until it is decided', () => {
  expect(judge(rare(4, {}, 10), rare(4, {}, 10)).needs.fewestRequests).toBe(4);
  expect(judge(rare(1), rare(0)).needsMore).toBe(true);
  expect(judge(rare(1), rare(1, { items: 20 }))).toMatchObject({ needsMore: true, changes: [{ verdict: 'undecided' }] });
  expect(judge(rare(1), rare(1)).needsMore).toBe(true);
  expect(judge(rare(3), rare(3)).needsMore).toBe(false);
  expect(judge(rare(0), rare(10)).needsMore).toBe(false);
});

test('a route that fails only in HEAD is a regression', () => {
  expect(judge(read(), failing).losses).toMatchObject([{ measure: 'failures', verdict: 'slower' }]);
});

test.for<[string, Parameters<typeof read>[0], ...string[]]>([
  ['a dropped index', { ordersMs: 30 }, 'SELECT orders 1 30'],
  ['a loop', { items: 20 }, 'SELECT items 0 20'],
  ['slow code beside a little noise', { ownMs: 30, ordersMs: 2 }],
  ['a busy machine', (round) => ({ ordersMs: round % 3 === 0 ? 1 : 9 })],
])('the slower statements of %s', ([, behaviour, ...expected]) => {
  const causes = pairRoutes({ base: read(), head: read(behaviour) }).flatMap(findSlowerCalls);
  expect(causes.map(({ name, base, head }) => `${name} ${base} ${head}`)).toEqual(expected);
});

test.for<[string, Parameters<typeof read>[0], boolean]>([
  ['all', { ordersMs: 4 }, true],
  ['only most', (round) => ({ ordersMs: round === 0 ? 1 : 4 }), false],
])('four slow rounds of a rare route, after %s single requests were slow', ([, behaviour, isClear]) => {
  const metrics = new ScenarioMetrics('shop', [], []);
  if (pairRoutes({ base: read(), head: read(behaviour) }).some(isMuchSlower)) metrics.suspect('p50');
  const figure = {
    name: 'p50',
    rule: { measure: 'time', unit: 'ms', better: 'lower' },
    samples: { count: 2, needed: 5 },
  } as const;
  for (let round = 0; round < 4; round++) metrics.pair([{ ...figure, value: 2 }], [{ ...figure, value: 5 }]);
  expect(metrics.hasClearSlowdown(0)).toBe(isClear);
});

test('both sides get equally many rounds, however slow one is', async () => {
  let nowMs = 0;
  const clock = Object.assign(new VirtualClock(), { now: () => nowMs });
  const surroundings = { clock, signal: new AbortController().signal, random: new Random(1), core: undefined };
  const createSide = (roundMs: number) => {
    let rounds = 0;
    const playRound = async () => void ((nowMs += roundMs), rounds++);
    return { beginPass: async () => ({ playRound, read: async () => read({}, rounds), [Symbol.dispose]() {} }) } as RunningSide;
  };
  const together = (headMs: number, needsMore: boolean) =>
    playPassTogether(
      new Map([
        ['base', createSide(0)],
        ['head', createSide(headMs)],
      ]),
      { first: FULL_PASS, planMore: (_, { batches }) => (needsMore && batches <= 4 ? FURTHER : undefined) },
      surroundings,
    );
  const passes = [
    await together(1, false),
    await together(1, true),
    await together(60_000, false),
    await playPassApart(async (side) => createSide(side === 'base' ? 6_000 : 60_000), surroundings),
  ];
  expect(passes.map(({ base, head }) => `${base.sent.length} ${head.sent.length}`)).toEqual(['30 30', '110 110', '3 3', '5 5']);
});

test.for([
  ['is counted', 40, 1_000, ['slower'], 'held'],
  ['replaces a count of one request', 40, 1_000, ['slower'], 'held', 1],
  ['stays open without time', 40, 0, [], 'not answered'],
  ['is outside the scope if one user never sends it', Infinity, 1_000, [], 'outside the scope'],
] as const)('a route that only the rounds have reached %s', async ([, every, budgetMs, verdicts, answer, firstRequests = 0]) => {
  const createSide = (behaviour: Behaviour, rounds = 0) => ({
    beginPass: async () => ({
      playRound: async () => void rounds++,
      read: async () => ({ ...read(behaviour, Math.floor(rounds / every)), rounds }),
      [Symbol.dispose]() {},
    }),
  });
  const sides = new Map(Object.entries({ base: createSide({}), head: createSide({ items: 20 }) }));
  const surroundings = { clock: new VirtualClock(), signal: new AbortController().signal };
  const play = (plan) => playPassTogether(sides, plan, surroundings);
  const { changes, questions } = await completeCounts(
    judge(read({}, firstRequests), read({ items: 20 }, firstRequests)),
    [{ name: 'shop web: GET /orders', share: 1 / 40 }],
    { scenario: 'shop', play, judge: (readings) => judgeCounts('shop', readings, []), budgetMs },
    surroundings,
  );
  expect([
    changes.map(({ verdict }) => verdict),
    questions.flatMap((each) => (each.topic === 'route' ? each.answer : [])),
  ]).toEqual([verdicts, [answer]]);
});

test('a rise of round trips that may hide a loop stays open, until it is accepted', () => {
  const [base, head] = [31, 43].map((roundTrips) => read({ tls: { roundTrips } }));
  expect(listChanges(base, head)).toEqual(['round trips 31 43 undecided']);
  expect(listChanges(base, read({ tls: { roundTrips: 34 } }))).toEqual(['round trips 31 34 same']);
  expect(listChanges(base, head, [{ benchmark: 'shop', change: '50%' }])).toEqual(['round trips 31 43 same']);
  const acceptances = [{ benchmark: 'GET /orders round trips to db', ratio: 1.4, reason: 'new' }];
  for (const rules of [{ acceptances }, { minChange: 1 }]) expect(findOpenFigures(judge(base, head).changes, rules)).toEqual([]);
});

test('an accepted gap does not hide a count beyond its limit', () => {
  const { changes } = judge(read({}, 1), read({ items: 12 }, 1));
  const gaps = [{ benchmark: 'GET /orders', unanswered: true, reason: 'rare' }];
  expect(findOpenFigures(changes, { gaps })).toEqual(['shop web: GET /orders statements']);
});

test('a route that a threshold names stays open if no single request reached it', () => {
  const thresholds = ['GET /orders', 'GET /export', 'checkout', undefined].map((operation) => ({
    selector: { tags: { operation } },
  }));
  expect(listUnreached({ name: 'shop', thresholds }, judge(read(), read()).questions)).toMatchObject([
    { name: 'shop GET /export', answer: 'not answered' },
  ]);
});

const inEvery = (every: number, some: Behaviour, usual: Behaviour = {}, length = 30) =>
  read((round) => (round % every === every - 1 ? some : usual), length);

test('a loop in some requests fails, with their share and its statement', () => {
  expect(judge(read({}, 30), inEvery(3, { items: 40 })).changes).toMatchObject([
    { verdict: 'slower', base: 1, head: 41, reason: 'in 10 of 30 requests', causes: [{ name: 'SELECT items', head: 40 }] },
  ]);
});

const busy = (others = {}): Behaviour => ({ others: { ...singles('option'), ...others } });

test.for<[string, SurveyReading, SurveyReading, ...string[]]>([
  ['is rare', read({}, 30), inEvery(10, { items: 40 }), 'statements 1 41 undecided'],
  ['is rare among many', read({}, 110), inEvery(10, { items: 40 }, {}, 110), 'statements 1 41 slower'],
  ['stands beside a harmless query', read({}, 30), inEvery(3, { items: 40 }, { items: 1 }), 'statements 1 41 slower'],
  ['is hidden by the total', read(busy(), 30), inEvery(3, busy({ meta: 12 }), busy()), 'repeated statements 1 12 slower'],
  ['grows', read(busy({ meta: 5 }), 30), inEvery(3, busy({ meta: 20 }), busy({ meta: 5 })), 'repeated statements 5 20 slower'],
  ['is behind TLS', read({ tls: {} }, 30), inEvery(3, { tls: { roundTrips: 41 } }, { tls: {} }), 'round trips 1 41 slower'],
  ['is beside a timer', inEvery(4, { doubtful: 1 }), inEvery(3, { items: 40 }), 'statements 1 41 slower'],
  ['looks like a new timer', read({}, 30), inEvery(10, { doubtful: 40 }), 'statements 1 41 undecided'],
  ['is a timer', inEvery(4, { doubtful: 12 }), inEvery(4, { doubtful: 12 })],
  ['fills a cache in both commits', inEvery(10, { items: 40 }), inEvery(5, { items: 40 })],
  ['has only changed its text', inEvery(3, { others: { old: 20 } }), inEvery(3, { others: { reworded: 20 } })],
])('a loop in some requests that %s', ([, base, head, ...changes]) => {
  expect(listChanges(base, head)).toEqual(changes);
});

test.for([
  [10, true],
  [30, true],
  [60, false],
] as const)('one costly request among %d is no change, and asks for more: %s', ([length, needsMore]) => {
  expect(judge(read({}, length), inEvery(length, { items: 40 }, {}, length))).toMatchObject({ changes: [], needsMore });
});

test('wider rows name their statement', () => {
  expect(judge(read({ items: 2 }), read({ items: 2, rowBytes: 5_000 })).changes).toMatchObject([
    { id: 'shop web: GET /orders bytes to and from db', reason: expect.stringContaining('SELECT orders') },
  ]);
});

test('a statement with a new column is not blamed for a loop beside it', () => {
  const { changes } = judge(
    read({ others: { 'SELECT a FROM t': 30 } }),
    read({ items: 20, others: { 'SELECT a, b FROM t': 30 } }),
  );
  expect(changes).toMatchObject([{ causes: [{ name: 'SELECT items' }] }]);
});

test.for([
  ['a loop', 5, 10, ['statements 1 41 undecided'], true],
  ['one costly request', 5, 30, [], true],
  ['a loop that many exact counts refute', 40, 3, [], false],
  ['nothing', 5, 99, [], false],
])('requests without pauses show %s', ([, exact, every, changes, needsMore]) => {
  const base = { ...read({}, exact), unpaced: read({}, 30) };
  const head = { ...read({}, exact), unpaced: inEvery(every, { items: 40 }) };
  expect([listChanges(base, head), judge(base, head).needsMore]).toEqual([changes, needsMore]);
});

test.for([
  ['fill up to 30 requests', {}, 5, 3_000, 25],
  ['go on for a route of every third iteration', { fewestRequests: 10 }, 30, 5_000, 60],
  ['reach 30 even if each has many requests', { fewestRequests: 50 }, 5, 3_000, 25],
  ['end at 30 requests', {}, 30, 5_000, undefined],
  ['of a slow load fill up to 12 requests', {}, 5, 25_000, 7],
  ['of a very slow load end', {}, 5, 60_000, undefined],
  ['go on for a doubt', { open: [{ route: {}, evidence: 0 }] }, 200, 60_000, 100],
])('the iterations %s', ([, given, rounds, elapsedMs, further]) => {
  const needs = { open: [], fewestRequests: rounds, ...given };
  expect(planCounting(() => ({ needs, changes: [] }), false).planMore({}, { rounds, elapsedMs })?.rounds).toBe(further);
});

test.for([
  ['lose their think time', {}, [false, false, false]],
  ['get it back if they fail without it', { failures: 1 }, [false, true, true]],
  ['keep all pauses beside a worker', { jobs: { hasJobs: true } }, [undefined, undefined, undefined]],
])('later iterations %s', async ([, { failures = 0, jobs }, expected]) => {
  const kept = [];
  const playRound = async (focus) => (kept.push(focus?.keepsThinkTime), focus?.keepsThinkTime === false ? failures : 0);
  const side = { beginPass: async () => ({ playRound, jobs, read: async () => read() }) };
  const plan = {
    first: { rounds: 1 },
    planMore: (_, { batches }) => (batches > 1 ? undefined : { rounds: 3, focus: new Set() }),
  };
  await playPassTogether(new Map(Object.entries({ base: side, head: side })), plan, { clock: new VirtualClock() });
  expect(kept.slice(2)).toEqual(expected.flatMap((each) => [each, each]));
});

test('requests are new evidence for a doubt until 60, and costly ones always', () => {
  const findEvidence = (length, every) =>
    judge(read({}, length), inEvery(every, { items: 40 }, {}, length)).needs.open[0].evidence;
  expect([findEvidence(30, 30), findEvidence(50, 50), findEvidence(120, 20), findEvidence(140, 20)]).toEqual([30, 50, 66, 67]);
});
