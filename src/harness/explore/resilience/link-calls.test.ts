// The rows that act on calls and on old connections, with modelled clients.

import { describe, expect, test } from 'vitest';
import type { LinkCall, TrafficReading } from '../../result/documents/details.ts';
import type { FaultWindow, ScenarioResult } from '../../result/schema.ts';
import { type Model, testModel } from './testing/model.ts';

interface Client {
  /** The pause before each retry. */
  readonly pausesMs: readonly number[];
  readonly obeysRetryAfter?: boolean;
  /** Whether all requests send the same body. */
  readonly isAlike?: boolean;
  /** Whether only every tenth healthy request causes a call. */
  readonly isCached?: boolean;
  /** Changes a call. */
  readonly call?: (request: number, attempt: number) => Partial<LinkCall>;
}

/** Returns the calls that ten requests a second cause. */
function callsOf(client: Client, fault: FaultWindow | undefined, durationMs: number): LinkCall[] {
  const calls: LinkCall[] = [];
  for (let request = 0; request < durationMs / 100; request++) {
    let startMs = request * 100 + 1;
    for (let attempt = 0; attempt <= client.pausesMs.length; attempt++) {
      const isHit = fault !== undefined && startMs >= fault.startMs && startMs < fault.endMs;
      if (!isHit && client.isCached === true && request % 10 > 0) break;
      const isAnswered = isHit && fault.kind === 'error-status';
      const status = isAnswered ? [429, 503, 500][Math.floor((startMs - fault.startMs) / 2_000)] : 200;
      calls.push({
        ...({ from: 'api', to: 'db', protocol: 'http1', route: 'POST /charges', isWrite: true } as const),
        startMs,
        endMs: startMs + 1,
        status,
        digest: String(client.isAlike === true ? 0 : request),
        responseDigest: `charge ${request}/${attempt}`,
        ...(isHit && { fault: isAnswered ? 'answered' : 'lost' }),
        ...client.call?.(request, attempt),
      });
      if (!isHit) break;
      startMs += 1 + (status === 429 && client.obeysRetryAfter === true ? 2_000 : (client.pausesMs[attempt] ?? 0));
    }
  }
  const lastStarts = new Map<string | undefined, number>();
  return calls
    .toSorted((a, b) => a.startMs - b.startMs)
    .map((call) => {
      const lastMs = lastStarts.get(call.digest);
      lastStarts.set(call.digest, call.startMs);
      return lastMs === undefined ? call : { ...call, pauseMs: call.startMs - lastMs };
    });
}

async function judge(row: string, client: Client, model: Model = {}) {
  const tookMs = client.pausesMs.reduce((total, each) => total + each, 5);
  const { rows, notes } = await testModel([row], {
    hasOneReplica: true,
    respond: ({ load, isDuring }) => load === 'orders' && isDuring && { tookMs },
    details: (fault, durationMs) => ({ linkCalls: callsOf(client, fault, durationMs) }),
    ...model,
  });
  expect(rows.map(({ problem }) => problem)).toEqual([undefined]);
  return { found: rows.flatMap(({ weaknesses }) => weaknesses.map(({ label }) => label)), notes: notes.join('\n') };
}

describe.each([false, true])('with calls that are all alike: %s', (isAlike) => {
  test.each<[string, Client, string[]]>([
    ['no retry', { pausesMs: [] }, []],
    ['no retry behind a cache', { pausesMs: [], isCached: true }, []],
    ['three attempts with a back-off', { pausesMs: [100, 200], obeysRetryAfter: true }, []],
    ['four attempts, the first retry at once', { pausesMs: [2, 100, 200], obeysRetryAfter: true }, []],
    ['one retry at once', { pausesMs: [2], obeysRetryAfter: true }, []],
    ['a back-off that is shorter than Retry-After', { pausesMs: [500, 1_000] }, ['ignores Retry-After']],
    ['three attempts at once', { pausesMs: [2, 2] }, ['ignores Retry-After', 'retries without a pause']],
    ['eight attempts', { pausesMs: Array(7).fill(30) }, ['ignores Retry-After', 'amplifies: 8x the calls']],
    ['gRPC with a back-off', { pausesMs: [100, 200], call: () => ({ protocol: 'grpc' }) }, []],
  ])('error statuses and %s', async (_, client, expected) => {
    expect((await judge('error-status', { ...client, isAlike })).found).toEqual(expected);
  });

  test.each<[string, Client, string[]]>([
    ['no retry', { pausesMs: [] }, []],
    ['a retry', { pausesMs: [100] }, ['repeats POST /charges']],
    ['the same key', { pausesMs: [100, 200], call: (request) => ({ keyDigest: `${request}` }) }, []],
    [
      'a new key each time',
      { pausesMs: [100], call: (request, attempt) => ({ keyDigest: `${request}/${attempt}` }) },
      ['repeats POST /charges'],
    ],
    [
      'a new timestamp each time',
      { pausesMs: [100], call: (request, attempt) => ({ digest: `${request}/${attempt}` }) },
      ['repeats POST /charges'],
    ],
    ['a constant response', { pausesMs: [100], call: () => ({ responseDigest: 'ok' }) }, ['repeats POST /charges']],
  ])('lost responses and %s', async (_, client, expected) => {
    expect((await judge('lost-response', { ...client, isAlike })).found).toEqual(expected);
  });
});

test.each<[string, Client['call']]>([
  ['gave each repeat the response of its first call', (request) => ({ responseDigest: `charge ${request}` })],
  ['responded to repeats differently', (_, attempt) => ({ status: attempt === 0 ? 201 : 409 })],
  ['responded to repeats differently', (_, attempt) => (attempt === 0 ? {} : { responseDigest: 'duplicate' })],
])('a repeat is only a note if the dependency %s', async (excuse, call) => {
  expect(await judge('lost-response', { pausesMs: [100], ...(call && { call }) })).toEqual({
    found: [],
    notes: expect.stringContaining(excuse),
  });
});

test('verify has the last word on the repeats of a call to a service', async () => {
  const withVerify = (verdict: string): Model => ({
    result: () => ({ checks: [{ hook: 'verify', checker: 'verify', verdict }] }) as unknown as Partial<ScenarioResult>,
  });
  const recognised = { pausesMs: [100], call: (request: number) => ({ responseDigest: `charge ${request}` }) };
  expect(await judge('lost-response', { pausesMs: [100] }, withVerify('valid'))).toEqual({
    found: [],
    notes: expect.stringContaining('`verify` holds'),
  });
  expect((await judge('lost-response', recognised, withVerify('violated'))).found).toEqual([
    'wrong results',
    'repeats POST /charges',
  ]);
});

test('a link without writes has no row for lost responses, and one without calls none for error statuses', async () => {
  await expect(judge('lost-response', { pausesMs: [], call: () => ({ isWrite: false }) })).rejects.toThrow('lost-response');
  await expect(testModel(['error-status'])).rejects.toThrow('error-status');
});

describe('dead connections', () => {
  /** @param keptMs time for which the caller uses its dead connection. Undefined if it only listens */
  async function judgeDead(keptMs: number | undefined) {
    const isStuck = (atMs: number, fault?: FaultWindow) =>
      fault !== undefined && atMs >= fault.startMs && atMs < Math.min(fault.endMs, fault.startMs + (keptMs ?? Infinity));
    const readTraffic = (fault: FaultWindow, durationMs: number): TrafficReading[] => {
      let bytes = 0;
      return Array.from({ length: durationMs / 500 + 1 }, (_, at) => {
        const keptDead = Number(keptMs !== undefined && isStuck(at * 500, fault));
        bytes += isStuck(at * 500 - 1, fault) ? 0 : 500;
        const counts = { bytes, open: 1, opened: 1, resets: 0 };
        const directions = [
          { from: 'api', to: 'db', isDialler: true, ...counts, keptDead },
          { from: 'db', to: 'api', isDialler: false, ...counts },
        ];
        return { atMs: at * 500, isOnPackets: false, directions };
      });
    };
    const { rows, notes } = await testModel(['dead-connections'], {
      hasOneReplica: true,
      respond: ({ atMs, fault }) => (keptMs === undefined || !isStuck(atMs, fault)) && { error: undefined },
      details: (fault, durationMs) => fault && { traffic: readTraffic(fault, durationMs) },
    });
    return {
      found: rows[0]?.weaknesses.map(({ kind }) => kind),
      runs: rows[0]?.runs.length,
      isNoted: notes.join().includes('heartbeat'),
    };
  }

  test.each([
    [2_000, { found: [], runs: 1, isNoted: false }],
    [30_000, { found: [], runs: 2, isNoted: false }],
    [Infinity, { found: ['keeps-dead-connections'], runs: 2, isNoted: false }],
    [undefined, { found: [], runs: 1, isNoted: true }],
  ])('that the caller keeps for %s ms', async (keptMs, expected) => expect(await judgeDead(keptMs)).toEqual(expected));
});

test.each<[string, Client, RegExp]>([
  ['counted if they equal their first call', { pausesMs: [2, 2] }, /^40 of 60 calls were retries/],
  [
    'an estimate if each attempt differs',
    { pausesMs: [2, 2], call: (request, attempt) => ({ digest: `${request}/${attempt}` }) },
    /^about \d+ of 60 calls/,
  ],
])('retries are %s', async (_, client, evidence) => {
  const { rows } = await testModel(['error-status'], {
    hasOneReplica: true,
    details: (fault, durationMs) => ({ linkCalls: callsOf(client, fault, durationMs) }),
  });
  expect(rows[0]?.weaknesses[0]?.evidence[0]).toMatch(evidence);
});

test.for<[string, NonNullable<Client['call']>]>([
  ['assumed to only read', (request) => (request % 2 === 0 ? { route: 'POST /check', isWrite: false } : {})],
  ['assumed to apply such a call only once', (request) => ({ keyDigest: String(request) })],
])('a repeat that a name excuses gets the note: %s', async ([note, call]) => {
  expect((await judge('lost-response', { pausesMs: [10], call })).notes).toContain(note);
  expect((await judge('lost-response', { pausesMs: [10] })).notes).not.toContain(note);
});
