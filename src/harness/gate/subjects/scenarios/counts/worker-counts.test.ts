import { expect, test } from 'vitest';
import { judgeCounts } from './judge-counts.ts';

const CALL = { from: 'worker', to: 'db', protocol: 'redis', kind: 'statement', requestBytes: 0 };
const EMPTY = { rounds: 30, sent: [], single: [], isTruncated: false, hasLinks: true, links: [], unread: [], gaps: [] };

/** Each of 30 iterations posts three times to /cart, and once to /checkout, whose job makes `counts`. */
function play(counts, { ongoing = [], sampled = 30, responseBytes = 10 } = {}) {
  const request = (name, own = {}) => ({
    load: 'web',
    name,
    outcome: 'ok',
    calls: Object.entries(own).flatMap(([each, length]) =>
      Array.from({ length }, () => ({ ...CALL, name: each, responseBytes })),
    ),
    doubtful: [],
    unread: new Map(),
  });
  const all = Array.from({ length: 30 }, (_, at) => [
    ...[1, 2, 3].map(() => request('POST /cart')),
    request('POST /checkout', typeof counts === 'function' ? counts(at) : counts),
  ]).flat();
  const byName = Map.groupBy(
    all.flatMap(({ calls }) => calls),
    ({ name }) => name,
  );
  const workers = {
    calls: [...byName].map(([name, { length }]) => ({ ...CALL, name, total: length, bytes: length * responseBytes })),
    ongoing: ongoing.map((name) => ({ ...CALL, name, isWrite: name === 'SET' })),
  };
  return { ...EMPTY, warmUp: all, workers, jobs: all.slice(0, 4 * sampled) };
}

const inEvery = (every) => (at) => ({ GET: at % every === every - 1 ? 31 : 1 });

test.for([
  ['an N+1', play({ GET: 1, SET: 1 }), play({ GET: 31, SET: 1 }), ['statements slower 2 32'], 'held'],
  ['a loop among many calls', play({ SET: 50 }), play({ GET: 9, SET: 50 }), ['repeated statements slower 0 9'], 'held'],
  ['a loop in some jobs', play({ GET: 1 }), play(inEvery(3)), ['statements slower 1 31'], 'held'],
  ['a repaired loop', play({ GET: 31 }), play({ GET: 1 }), ['statements faster 31 1'], 'held'],
  ['wider rows', play({ GET: 1 }), play({ GET: 1 }, { responseBytes: 50_000 }), ['bytes to and from db slower 10 50000'], 'held'],
  ['a renamed loop', play({ GET: 9 }), play({ HGET: 9, SET: 1 }), [], 'held'],
  ['a poll', play({ SET: 1 }, { ongoing: ['GET'] }), play({ GET: 9, SET: 1 }), [], 'held'],
  ['a new worker', play({}), play({ SET: 9 }), [], 'outside the scope'],
  ['a backlog in HEAD', play({ SET: 1 }), play({}, { ongoing: ['SET'] }), [], 'not answered'],
])("a worker's counts with %s", ([, base, head, expected, answer]) => {
  const { changes, questions } = judgeCounts('shop', { base, head }, []);
  expect(changes.map((each) => `${each.id} ${each.verdict} ${each.base} ${each.head}`)).toEqual(
    expected.map((each) => `shop jobs of worker ${each}`),
  );
  expect(changes.map(({ counted }) => counted.causedBy)).toEqual(expected.map(() => 'POST /checkout'));
  expect(questions.find(({ topic }) => topic === 'worker')?.answer).toBe(answer);
});

test.for([
  ['equal totals', { GET: 1 }, 0, false, 'held'],
  ['one more query', { GET: 2 }, 0, true, 'not answered'],
  ['one more query', { GET: 2 }, 3, false, 'held'],
  ['a rare loop', inEvery(10), 6, true, 'not answered'],
  ['a rare loop', inEvery(10), 12, true, 'not answered'],
  ['a rare loop', inEvery(10), 20, true, 'held'],
])('%s, %j, after %i single jobs needs more: %s', ([, counts, sampled, needsMore, answer]) => {
  const { needs, questions } = judgeCounts('shop', { base: play({ GET: 1 }, { sampled }), head: play(counts, { sampled }) }, []);
  expect([needs.jobs, questions.at(-1).answer]).toEqual([needsMore, answer]);
});

test.for([
  [true, 'not answered'],
  [undefined, 'outside the scope'],
])('a write that goes on in both commits, with isBacklog %s, is %s', ([isBacklog, answer]) => {
  const side = { ...play({}), workers: { calls: [], ongoing: [{ ...CALL, name: 'SET', isWrite: true, isBacklog }] } };
  expect(judgeCounts('shop', { base: side, head: side }, []).questions.at(-1).answer).toBe(answer);
});
