import { describe, expect, test } from 'vitest';
import { between, callAt, makeRequests, ticks } from '../../calls/testing/builders.ts';
import { makeEvidence, makeLinkEvidence, makeMember, NOISY, readAloud, stepAt, stepsOf, STRAINED } from '../testing/evidence.ts';
import { lock } from './lock.ts';

const detect = (more) => lock.detect(makeEvidence(more));

test('a span that is named like a lock', () => {
  const steps = stepsOf('lock', [100]);
  expect(detect({ steps, spans: [...steps, ...steps] })).toEqual([
    {
      service: 'api',
      subject: 'lock',
      sentence: '`api` waits for a lock in `lock`',
      evidence: ['That took up to 100ms, with 2 waiting at once.'],
      steps,
    },
  ]);
  expect([{ meanMs: 400 }, { result: NOISY }, { api: STRAINED }].flatMap((more) => detect({ steps, ...more }))).toEqual([]);
});

describe('a statement', () => {
  const ASKS = 'SELECT a FOR UPDATE';
  const TAKES = 'The query takes a lock.';
  const TURNS = 'They end one at a time, every 10.0ms, which is how long each holds the lock.';
  /** The sampled statement runs from 0 to 300 ms. @param times the start and end of further executions */
  function waitIn(name, times = [], { fastestMs = 100, other = [31, 269], behind = [], ...more } = {}) {
    const spans = [[0, 300], [900, 900 + fastestMs], ...times].map(([fromMs, toMs]) =>
      stepAt('statement', fromMs, toMs, { name }),
    );
    return detect({
      steps: [spans[0], ...behind],
      spans: [...spans, stepAt('statement', ...other, { name: 'SELECT b' })],
      ...more,
    });
  }
  const turns = ticks(8, 220, 10).map((ms) => [0, ms]);
  const pile = [
    [60, 300],
    [60, 330],
  ];
  const busyDb = { members: [makeMember('db', { cpu: 0.7 }), makeMember('bank')] };

  test.for([
    ...[ASKS, 'SELECT a FOR NO KEY UPDATE', 'LOCK a', 'SELECT pg_advisory_lock(?)', 'BEGIN IMMEDIATE'].map((name) => [
      name,
      [],
      {},
      TAKES,
    ]),
    ['SELECT lock', [], {}],
    ['EXPLAIN BEGIN IMMEDIATE', [], {}],
    [ASKS, [], { fastestMs: 101 }],
    [ASKS, [], { result: NOISY }],
    [ASKS, [], { meanMs: 1_001 }],
    [ASKS, [], { api: STRAINED }],
    [ASKS, [], busyDb, TAKES],
    ['UPDATE a', turns, { api: { cpu: 0.7 } }, TURNS],
    ['LOCK a', turns, {}, TURNS],
    ['SELECT a', turns, {}],
    ['UPDATE a', turns, busyDb],
    ['UPDATE a', turns, { ...busyDb, reached: new Set(['api']) }, TURNS],
    ['UPDATE a', turns, { wholeSinceMs: 1 }],
    ['SELECT a', [...pile, [270, 300], [0, 270]], {}, '3 of them piled up and ended together, while other queries completed.'],
    ['SELECT a', pile.slice(0, 1), {}],
    ['SELECT a', [...pile, [60, 331]], {}],
    [
      'SELECT a',
      [
        [59, 300],
        [59, 300],
      ],
      {},
    ],
    ['SELECT a', pile, { other: [30, 269] }],
    ['SELECT a', pile, { other: [31, 270] }],
  ])('the sign of a lock in %s (%#)', ([name, times, more, sign]) =>
    expect(waitIn(name, times, more)[0]?.evidence[1]).toBe(sign),
  );

  test.for([
    [30, ['The waiting queries hold the connections of the pool, so other requests wait for those.']],
    [29, []],
  ])('accounts for a wait of %i ms in the pool that it fills', ([ms, more]) => {
    const behind = [
      stepAt('pool', 0, ms),
      stepAt('queue', 0, 50),
      stepAt('call', 0, 50),
      stepAt('pool', 0, 50, { service: 'bank' }),
    ];
    expect(waitIn(ASKS, [[100, 300]], { behind })).toEqual([
      {
        service: 'api',
        subject: ASKS,
        sentence: `\`api\` waits for a lock in the database, in \`${ASKS}\``,
        evidence: ['The query takes 100ms at best, and up to 300ms with 2 running at once.', TAKES, ...more],
        steps: [expect.objectContaining({ name: ASKS }), ...behind.slice(0, 2)],
      },
    ]);
  });

  test.for([
    [0, 301],
    [400, 500],
  ])('does not account for a wait from %i to %i ms', (times) => {
    expect(waitIn(ASKS, [], { behind: [stepAt('pool', ...times)], other: [400, 500] })[0].steps).toHaveLength(1);
  });
});

test.for([
  ['UPDATE a', 48, ['`worker` takes the lock with the same query, and holds it for 100ms, in which it is mostly idle.']],
  [
    'UPDATE b',
    49,
    [
      '`worker` takes the lock with `UPDATE b`, and holds it for 100ms, in which it runs `SELECT c`.',
      'The two queries name different tables, so a foreign key or a trigger probably connects them.',
    ],
  ],
] as const)('a wait behind a transaction with %s', ([locking, workMs, evidence]) => {
  const held = [110, 90, 100].map((ms, at) => between(1_000 * at, 1_000 * at + ms));
  const background = held.flatMap(({ fromMs, toMs }, transaction) =>
    [
      [fromMs - 5, fromMs, locking],
      [fromMs, fromMs + workMs, 'SELECT c'],
      [toMs - 1, toMs, 'COMMIT'],
    ].map(([start, end, name]) => callAt(start, end, { name, transaction, from: 'worker', connection: '2' })),
  );
  const waits = held.map(({ fromMs, toMs }) => callAt(fromMs, toMs, { name: 'UPDATE a' }));
  const among = (count) =>
    makeLinkEvidence(makeRequests(count), waits, { background: [...background, callAt(5_000, 5_001, { name: 'UPDATE a' })] });
  expect(lock.detect(among(10))).toEqual([
    {
      service: 'api',
      subject: 'UPDATE a',
      covers: [locking, 'SELECT c', 'COMMIT'],
      needsLinks: true,
      sentence: "`api` waits in `UPDATE a` behind another connection's open transaction",
      evidence: [...evidence, '3 of 3 waits ended when such a transaction ended. The longest took 110ms.'],
      steps: among(10).steps,
    },
  ]);
  expect(lock.detect(among(11))).toEqual([]);
});

const NEXT = 'It takes 100ms, and the next begins when one has ended.';
test.for([
  [
    stepsOf('statement', [100]),
    { result: { memberResources: undefined } },
    '`SELECT a`',
    'a lock or a pool with one connection',
    NEXT,
  ],
  [stepsOf('call', [100]), { api: {} }, '`GET /rates`', 'a lock', NEXT],
  [
    [],
    {},
    'a part of `GET /a`',
    'a lock or in one busy thread',
    'Requests finish one by one, every 10.0ms, although they arrived closer together.',
  ],
] as const)('a part that requests pass one at a time (%#)', ([inside, more, what, like, text]) => {
  const waiting = ticks(10, 10, 10).map((ms) => stepAt('own', 0, ms));
  expect(
    readAloud(detect({ steps: waiting.slice(-1), spans: [...waiting, ...inside], members: [makeMember('db')], ...more })),
  ).toEqual([
    `\`api\` runs ${what} for one request at a time, as if behind ${like}`,
    'That part takes 10.0ms without other load, and up to 100ms with 6 others waiting there.',
    text,
  ]);
});
