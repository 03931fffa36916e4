import { expect, test } from 'vitest';
import { redirectedLoads } from './redirects.ts';

function sentences(...counts: number[]): string[] {
  const endings = counts.map((count, at) => ({ place: `/${'abcd'[at]}`, count }));
  const redirects = { followed: 100, requests: 100, endings };
  return redirectedLoads({
    loads: [],
    network: [{ load: 'a', connections: 1, resent: 0, bytesSent: 0, bytesReceived: 0, redirects }],
  });
}

test.each([
  [[100], 'all 100 requests ended at /a,'],
  [[3], '3 of 100 requests ended at /a,'],
  [[40, 30, 2, 1], '73 of 100 requests ended at /a (40), /b (30), /c (2) and elsewhere,'],
])('%j: %s', (counts, words) => {
  expect(sentences(...counts)).toEqual([expect.stringContaining(words)]);
});

test('requests that came back to where they were sent are not mentioned', () => {
  expect(sentences()).toEqual([]);
});
