import { expect, test } from 'vitest';
import type { Run, ScenarioResult } from '../../result/schema.ts';
import { compareRuns } from './compare.ts';
import { emptyRun, sample } from '../testing/recordings.ts';
import { comparisonBlocks } from '../../report/text/blocks/comparison.ts';
import { trendsOf } from '../trends/trends.ts';
import { withRows } from '../../result/testing/sample-run.ts';
import { asJson } from '../testing/documents.ts';

function composed(id: string, more: Partial<ScenarioResult>): Run {
  const [steady] = sample().scenarios as [ScenarioResult];
  return emptyRun({
    id,
    scenarios: [withRows({ ...steady, target: 'compose-file', configuration: {}, statistics: [], ...more })],
  });
}

const OLDER = composed('older', { linkUse: { used: false } });
const LINKED = composed('linked', { linkUse: { used: true } });
const DIRECT = composed('direct', { linkUse: { used: false }, configuration: { readCalls: false } });

test('compare tells set-ups apart by their links, and not by their flags', () => {
  expect(asJson(compareRuns(OLDER, LINKED)).measurements).toMatchObject([
    { verdict: 'incomparable', reason: expect.stringContaining("only the times of HEAD went through Windtunnel's proxies") },
  ]);
  expect(asJson(compareRuns(OLDER, DIRECT)).measurements).toMatchObject([{ verdict: 'inconclusive' }]);
});

test('a commit contributes the run that has the set-up of the other side', () => {
  expect(compareRuns(OLDER, { runs: [LINKED, DIRECT] }).head.id).toBe('direct');
  expect(compareRuns({ runs: [LINKED, DIRECT] }, OLDER).base.id).toBe('direct');
});

test('history keeps times through links in a series of their own', () => {
  const { series } = trendsOf([OLDER, LINKED, DIRECT], { refused: [], metric: 'successes' });
  expect(series.map(({ points }) => points.map(({ id }) => id))).toEqual([['older', 'direct'], ['linked']]);
});

function withUrls(load: object = {}, workload: object = {}, more: object = {}, urls = ['/a', '/b']): Run {
  const loads = urls.map((url, at) => [
    `url${at + 1}`,
    { durationMs: 10_000, ...load, workload: { method: 'GET', url, ...workload } },
  ]);
  return composed('urls', { configuration: { loads: Object.fromEntries(loads), totalDurationMs: 10_000, ...more } });
}

test.each([
  ['duration of each load: 10.0s in BASE, 4.0s in HEAD', withUrls({ durationMs: 4_000 }, {}, { totalDurationMs: 4_000 })],
  ['expected status of each load: not set in BASE, [302] in HEAD', withUrls({}, { expectStatus: [302] })],
  ['following of redirects of each load: not set in BASE, on in HEAD', withUrls({}, { followRedirects: true })],
  ['only HEAD has the load on GET /c', withUrls({}, {}, {}, ['/a', '/b', '/c'])],
  ['only HEAD has the load on GET /c; only BASE has the load on GET /b', withUrls({}, {}, {}, ['/a', '/c'])],
])('a difference reads: %s', (words, head) => {
  expect(asJson(compareRuns(withUrls(), head)).measurements[0]?.reason).toBe(`another configuration: ${words}`);
});

test('URLs are paired by their routes, whatever their order', () => {
  const record = (urls) => {
    const run = withUrls({}, {}, {}, urls);
    const counted = (url, at) => ({ load: `url${at + 1}`, name: 'GET', count: 90, failed: url === '/b' ? 90 : 0, timed: 0 });
    Object.assign(run.scenarios[0], { requests: urls.map(counted), statistics: [] });
    return run;
  };
  const { requests, exit } = asJson(compareRuns(record(['/a', '/b']), record(['/b', '/a'])));
  expect(requests.map(({ label, base, head }) => [label, base, head])).toEqual([
    ['GET /a', 0, 0],
    ['GET /b', 100, 100],
  ]);
  expect(exit.code).toBe(0);
});

test('a survey is named, and not the settings that follow from it', () => {
  const survey = withUrls({ durationMs: 4_000 }, {}, { passes: 'survey' });
  expect(asJson(compareRuns(withUrls(), survey)).measurements[0]?.reason).toMatch(/^HEAD has only a survey.*--passes both$/);
  expect(asJson(compareRuns(survey, withUrls())).measurements[0]?.reason).toMatch(/^BASE has only a survey/);
});

const SLOW = withUrls({ rate: 0.5, startTimeMs: 500 }, {}, { operationTimeoutMs: 10_000 });

test.for([
  [{ rate: 1 }, 10_000, /: rate of each load: 0.5 in BASE, 1 in HEAD. Record both again with --rate 0.5$/],
  [{ rate: 0.2, durationMs: 20_000 }, 2_000, /with --rate 0.2 and --timeout 10s and --duration 20s$/],
  [{ rate: 0.5 }, 10_000, /: start time .* with the same --rate$/],
] as const)('a load of another size, %j, gets a remedy that is printed once', ([load, operationTimeoutMs, reason]) => {
  const comparison = compareRuns(SLOW, withUrls({ ...load, startTimeMs: 0 }, {}, { operationTimeoutMs }));
  expect(comparison.measurements[0]?.reason).toMatch(reason);
  const measurements = comparison.measurements.map((each) => ({ ...each, head: { value: 0 } }));
  const blocks = comparisonBlocks({ ...comparison, measurements }, { all: false });
  expect(JSON.stringify(blocks.filter(({ only }) => only !== 'markdown')).match(/Record both again/g)).toHaveLength(1);
});
