import { expect, test } from 'vitest';
import { callAt, makeRequests, ticks } from '../../calls/testing/builders.ts';
import { makeLinkEvidence } from '../testing/evidence.ts';
import { largeResult } from './large-result.ts';

const detect = (more, { count = 3, requests = 3, ms = 30 } = {}) =>
  largeResult.detect(
    makeLinkEvidence(
      makeRequests(requests),
      ticks(count, 0, 1_000).map((fromMs) => callAt(fromMs, fromMs + ms, more)),
    ),
  );

test('many rows, or one large value', () => {
  expect(detect({ rows: 5_000 })).toMatchObject([
    {
      service: 'api',
      subject: 'SELECT a',
      peer: 'db',
      figure: '5,000 rows',
      sentence: '`api` fetches 5,000 rows (20 B) with `SELECT a`',
      steps: { length: 3 },
      evidence: [
        'That is the median of 3 results. Each takes 30.0ms to arrive, and the service then has to decode it.',
        'Let `db` filter or aggregate the data, or fetch one page of it.',
      ],
    },
  ]);
  expect(detect({ rows: 1, responseBytes: 2 ** 20 }, { ms: 29 })).toMatchObject([
    { figure: '1 MiB', sentence: '`api` fetches 1 MiB with `SELECT a`', steps: [] },
  ]);
});

test.for([
  [{ rows: 4_999, responseBytes: 2 ** 20 - 1 }, {}],
  [{ rows: 5_000, kind: 'call' }, {}],
  [{ rows: 5_000 }, { count: 2 }],
  [{ rows: 5_000 }, { requests: 7 }],
  [{ rows: 5_000 }, { ms: 201 }],
])('%j with %j is no finding', ([more, options]) => expect(detect(more, options)).toEqual([]));
