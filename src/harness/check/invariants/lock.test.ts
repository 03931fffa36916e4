import { describe, expect, test } from 'vitest';
import { Random } from '../../../runtime/random.ts';
import type { HistoryEvent } from '../../history/event.ts';
import { type Exclusion, EXCLUSIONS } from '../../history/promises.ts';
import { promiseWords } from '../../result/evidence.ts';
import { countsOf } from '../check-file.ts';
import { type Operation, pairOperations } from '../operation.ts';
import { verdictOn } from '../testing/interleave.ts';
import { type LockBug, type LockSimulation, simulateLock } from '../testing/simulated-lock.ts';
import { transcript } from '../testing/transcript.ts';

const SEEDS = Number(process.env['CHECK_SEEDS'] ?? 300);

function historyOf(seed: number, more: Partial<LockSimulation>): HistoryEvent[] {
  const events: HistoryEvent[] = [];
  const usual = { clients: 3, operations: 600, stepMs: 10, leaseMs: 3_000, stalls: 0, failRate: 0.02 };
  simulateLock({ ...usual, ...more, random: new Random(seed), onEvent: (event) => events.push(event) });
  return events;
}

describe('a simulated lock', () => {
  const stalling = { stalls: 0.3, leaseMs: 600 };
  test.each<[string, Partial<LockSimulation>, Exclusion[], RegExp | undefined]>([
    ['is correct', {}, ['exclusive', 'fenced', 'leased'], undefined],
    ['has holders that stall', stalling, ['fenced', 'leased'], /^two holders at once: .* although a lease may have ended[^;]*$/],
    ['ignores tokens', { ...stalling, bug: 'unfenced' }, ['leased'], /a stale write: that of owner \d+ was accepted after/],
    ['repeats tokens', { bug: 'repeats-tokens' }, ['leased'], /^a fencing token did not increase/],
    ['forgets its holder', { bug: 'forgets' }, [], /^two holders at once: owner \d+ got the lock within the lease of owner \d+/],
    ["releases another's lock", { ...stalling, bug: 'releases-any' }, [], /got the lock within the lease/],
  ])('that %s', async (_, simulation, satisfies, reason) => {
    const events = historyOf(1, simulation);
    for (const promise of EXCLUSIONS)
      expect(await verdictOn(events, 'lock', promise)).toMatchObject({
        verdict: satisfies.includes(promise) ? 'valid' : 'violated',
        satisfies,
        ...(promise === 'exclusive' && reason !== undefined && { reason: expect.stringMatching(reason) }),
      });
  });
});

test('the cases of a finding add up to the overlaps, and a broken `leased` has no weaker promise', async () => {
  const events = historyOf(1, { stalls: 0.3, leaseMs: 600, bug: 'releases-any' });
  const leased = await verdictOn(events, 'lock', 'leased');
  const overlaps = countsOf(leased)['overlaps'];
  const share = `\\((\\d+) of the ${overlaps} overlaps (?:is|are) of this kind`;
  expect(leased).toMatchObject({ reason: expect.stringMatching(`${share}, and leased allows the rest`) });
  const both = JSON.stringify(await verdictOn(events, 'lock', 'exclusive')).match(`${share}.*?${share}`);
  expect(Number(both?.[1]) + Number(both?.[2])).toBe(overlaps);
  const check = { checker: 'lock', verdict: 'violated', operations: 1, durationMs: 1, counts: {} } as const;
  expect(promiseWords({ ...check, promised: 'leased', strongest: 'none' })).toEqual([
    'promised leased, but no guarantee could be confirmed',
  ]);
});

const ownerOf = ({ input }: Operation) => (input as { owner: number }).owner;

/** Tries every order in which the system may have granted the lock. */
function hasOrder(holders: readonly { from: number; to: number; until: number }[], freeNs = 0): boolean {
  return (
    holders.length === 0 ||
    holders.some(({ from, to, until }, at) => freeNs <= to && hasOrder(holders.toSpliced(at, 1), Math.max(freeNs, from, until)))
  );
}

/** The promises that hold, straight from their definitions. */
function oracle(operations: readonly Operation[], leaseMs: number): Exclusion[] {
  const holders = operations
    .filter(({ f, outcome, output }) => f === 'acquire' && outcome === 'ok' && output !== false)
    .map((acquire) => {
      const own = operations.filter((each) => ownerOf(each) === ownerOf(acquire));
      const releasedNs = own.find(({ f }) => f === 'release')?.calledNs ?? Infinity;
      const write = own.find(({ f, output }) => f === 'write' && output === true);
      return { acquire, token: acquire.output as number, releasedNs, write };
    });
  const pairs = holders.flatMap((a) => holders.filter((b) => a !== b).map((b) => [a, b] as const));
  const isLeased = hasOrder(
    holders.map(({ acquire: { calledNs, returnedNs }, releasedNs }) => ({
      from: calledNs,
      to: returnedNs,
      until: Math.min(releasedNs, calledNs + leaseMs * 1e6),
    })),
  );
  const isFenced = pairs.every(([a, b]) => {
    const isLater = a.acquire.returnedAt < b.acquire.calledAt;
    if (a.token === b.token || (isLater && a.token > b.token)) return false;
    return !(a.token < b.token && a.write && b.write && b.write.returnedAt < a.write.calledAt);
  });
  const isAlone = pairs.every(([a, b]) => b.acquire.returnedNs < a.acquire.returnedNs || b.acquire.returnedNs > a.releasedNs);
  return EXCLUSIONS.slice(!isLeased ? 3 : !isFenced ? 2 : !isAlone ? 1 : 0);
}

test('small histories get the verdicts of an exhaustive search', async () => {
  const seen = new Set<number>();
  const bugs: (LockBug | undefined)[] = [undefined, 'forgets', 'releases-any', 'unfenced', 'repeats-tokens'];
  for (let seed = 0; seed < SEEDS; seed++) {
    // No lease ends so near to a step that the allowance for drift matters.
    const leaseMs = seed % 2 === 0 ? 12_500 : 30_500;
    const events = historyOf(seed, { operations: 20, stepMs: 1_000, leaseMs, stalls: 0.3, failRate: 0.05, bug: bugs[seed % 5] });
    const holding = oracle(await pairOperations(events), leaseMs);
    seen.add(holding.length);
    for (const promise of EXCLUSIONS) {
      const { verdict } = await verdictOn(events, 'lock', promise);
      expect(verdict === 'violated', `seed ${seed}, ${promise}`).toBe(!holding.includes(promise));
    }
  }
  expect(seen.size).toBe(4);
});

const turn = (owner: number, answer: unknown) => `0 invoke acquire {"owner":${owner}}\n0 ok ${JSON.stringify(answer)}\n`;
const release = (owner: number) => `0 invoke release {"owner":${owner}}\n0 ok\n`;

test.each<[string, Exclusion, string, string]>([
  ['without a lease, a lock is held until its release', 'leased', turn(1, true) + turn(2, true), 'violated'],
  ['one holder shows nothing', 'exclusive', turn(1, true) + turn(2, false), 'unknown'],
  ['fencing needs writes', 'fenced', turn(1, 1) + release(1) + turn(2, 2), 'unknown'],
  ['exclusion does not', 'exclusive', turn(1, true) + release(1) + turn(2, true), 'valid'],
  [
    'a write after a later holder is stale without tokens too',
    'fenced',
    `${turn(1, true) + release(1) + turn(2, true)}0 invoke write {"owner":2}\n0 ok true\n0 invoke write {"owner":1}\n0 ok true`,
    'violated',
  ],
])('%s', async (_, promise, history, verdict) => {
  expect(await verdictOn(transcript(history), 'lock', promise)).toMatchObject({ verdict });
});

test.each([
  [
    7,
    { verdict: 'violated', reason: 'a fencing token did not increase: the token of owner 2 is not higher than that of owner 1' },
  ],
  [6, { verdict: 'valid' }],
  [8, { verdict: 'valid' }],
])('acquires that overlap may get their tokens in any order, but not the same one: 7 and %i', async (token, expected) => {
  const history = `0 invoke acquire {"owner":1}
    1 invoke acquire {"owner":2}
    0 ok 7
    ${release(1)}
    1 ok ${token}`;
  expect(await verdictOn(transcript(history), 'lock', 'exclusive')).toMatchObject(expected);
});

test('a token must be above the highest earlier one, not only above the last', async () => {
  const history = `0 invoke acquire {"owner":1}
    1 invoke acquire {"owner":2}
    0 ok 9
    ${release(1)}
    1 ok 5
    ${release(2) + turn(3, 7)}`;
  expect(await verdictOn(transcript(history), 'lock', 'exclusive')).toMatchObject({
    verdict: 'violated',
    reason: 'a fencing token did not increase: the token of owner 3 is not higher than that of owner 1',
  });
});

test('a write of an owner that never got the lock leaves the verdict open', async () => {
  const turn = (owner: number) => `0 invoke acquire {"owner":${owner}}\n0 ok true\n0 invoke release {"owner":${owner}}\n0 ok`;
  const history = `${turn(1)}\n${turn(2)}\n1 invoke write {"owner":3}\n1 ok true`;
  expect(await verdictOn(transcript(history), 'lock', 'exclusive')).toMatchObject({ verdict: 'unknown', unexamined: 1 });
});

test('a lock without a lease needs no times', async () => {
  const events = transcript(turn(1, true) + release(1) + turn(2, true)).map((event) => ({ ...event, timeNs: Number.NaN }));
  expect(await verdictOn(events, 'lock', 'exclusive')).toMatchObject({ verdict: 'valid' });
});

test.each([
  ['0 invoke acquire 1', 'acquire needs { owner }'],
  [turn(1, 'yes'), 'acquire must return false, true or a token'],
  [turn(1, true) + turn(1, true), 'owners must be unique'],
  ['0 invoke steal {"owner":1}', 'not steal'],
])('%j is refused', async (history, message) => {
  await expect(verdictOn(transcript(history), 'lock', 'exclusive')).rejects.toThrow(message);
});

const call = (owner: number, f: string, ending: string, key = 'a') =>
  `${owner} invoke ${f} ${JSON.stringify({ owner, ...(f === 'acquire' && { leaseMs: 100 }) })} @${key}\n${ending && `${owner} ${ending}\n`}`;

test('a holder whose client the run has closed holds the lock no longer', async () => {
  const events = transcript(`${call(1, 'acquire', 'ok true') + call(1, 'write', '') + call(2, 'acquire', 'ok true')}1 info`);
  expect(await verdictOn(events, 'lock', 'exclusive')).toMatchObject({ verdict: 'violated' });
  const closed = events.map((event) => (event.type === 'info' ? { ...event, closed: true } : event));
  expect(await verdictOn(closed, 'lock', 'exclusive')).toMatchObject({ verdict: 'valid' });
});

test('one lock that stays taken long after its release leaves the verdict open, although the others work', async () => {
  const turn = (owner: number, key: string) => call(owner, 'acquire', 'ok true', key) + call(owner, 'release', 'ok', key);
  const tries = Array.from({ length: 30 }, (_, at) => call(100 + at, 'acquire', 'ok false') + turn(200 + at, 'b'));
  const verdictAt = (stepMs: number) => {
    const events = transcript(turn(1, 'a') + tries.join('')).map((event) => ({ ...event, timeNs: event.index * stepMs * 1e6 }));
    return verdictOn(events, 'lock', 'exclusive');
  };
  expect(await verdictAt(1)).toMatchObject({ verdict: 'valid' });
  expect(await verdictAt(10)).toMatchObject({
    verdict: 'unknown',
    reason: expect.stringMatching(/^1 of 2 locks were still not free/),
  });
});
