import { expect, test } from 'vitest';
import { decide } from './decide.ts';
import { defaultThresholds } from './default-thresholds.ts';
import { judgeGeneratorsOfScript } from './lateness.ts';
import { withoutOutlasting, withScriptReasons } from './script-reasons.ts';
import { countedScenario } from './testing/counted-scenario.ts';

const OWN = { metric: 'checks', threshold: 'rate>0.5', script: { type: 'rate', contains: 'default' }, aborted: false };
const CASUALTY = { kind: 'casualty', exitCode: 99, casualty: 0 };

test.each([
  ['the default rules count', [], { observed: 1 }, 'casualty 99'],
  ['a threshold that may have no samples warns', [], {}, 'casualty 99, empty-threshold 0'],
  ['what is missing is the only reason', ['unsupported'], { observed: 1 }, 'script-stopped 104'],
  ['a script can fail its test', ['fail'], { observed: 1 }, 'script-stopped 99, casualty 99'],
])('%s', (_name, stops, own, expected) => {
  const script = { isAlone: true, stops: stops.map((kind) => ({ kind, message: '' })) };
  const reasons = withScriptReasons([CASUALTY], { thresholds: [{ ...OWN, passed: true, ...own }], script });
  expect(reasons.map(({ kind, exitCode }) => `${kind} ${exitCode}`).join(', ')).toBe(expected);
});

const ENDED = { kind: 'iteration', name: 'function', ok: 20 };
const UNFINISHED = { kind: 'iteration', name: 'function', failed: 4, code: 'cut-off' };
const WORKS = { kind: 'request', name: 'GET /a', ok: 20 };
const request = (code, more) => ({ kind: 'request', name: 'GET /b', failed: 20, code, ...more });

test.each([
  ['no server listens', [ENDED, request('ECONNREFUSED')], true],
  ['the server responds with errors', [ENDED, request('HTTP_500')], true],
  ['one of two requests never works', [ENDED, WORKS, request('HTTP_404')], true],
  ['a check expects that status', [ENDED, request('HTTP_404', { isCaught: true }), { kind: 'check', ok: 20 }], false],
  ['every check fails', [ENDED, WORKS, { kind: 'check', failed: 20 }], true],
  ['every iteration throws', [{ ...UNFINISHED, code: 'TypeError' }, WORKS], true],
  ['every request hangs', [UNFINISHED, request('cut-off', { failed: 4 })], true],
  ['the second request hangs', [UNFINISHED, WORKS, request('cut-off', { failed: 4 })], true],
  ['working iterations outlast the test', [UNFINISHED, WORKS], false],
  ['they do so while a request never works', [UNFINISHED, WORKS, request('HTTP_500')], true],
  ['the last iterations are cut off', [UNFINISHED, ENDED, WORKS], false],
])('a script without thresholds, in which %s', (_name, tries, fails) => {
  const counted = countedScenario({ tries });
  const judged = withoutOutlasting(counted.loads, counted.subjects);
  const thresholds = defaultThresholds({ ...judged, thresholds: [], saturatedLoad: undefined, isWhole: true });
  const reasons = decide({ ...counted, thresholds, script: { isAlone: true, stops: [] } });
  expect(Math.max(0, ...reasons.map(({ exitCode }) => exitCode))).toBe(fails ? 99 : 0);
});

test.each([
  ['HTTP_500', 'rate<0.3', []],
  ['GRAPHQL_ERROR', 'rate<0.01', ['too-many-failures']],
  ['GRAPHQL_ERROR', 'rate<=1', []],
  ['JSON_RPC_ERROR', 'rate<0.01', ['too-many-failures']],
])('a fifth of the requests with %s, beside http_req_failed %s, gives %j', (code, threshold, kinds) => {
  const counted = countedScenario({ tries: [ENDED, request(code, { ok: 80 })] });
  const thresholds = [{ ...OWN, metric: 'http_req_failed', threshold, observed: 0, passed: true }];
  expect(decide({ ...counted, thresholds, script: { isAlone: true, stops: [] } }).map(({ kind }) => kind)).toEqual(kinds);
});

test.each([true, false])('a late generator makes the run of a script invalid only if a time has failed: %s', (hasFailed) => {
  const slow = { ...OWN, script: { type: 'trend' }, observed: 9, passed: !hasFailed };
  const { invalid, lateness } = judgeGeneratorsOfScript(['it was blocked'], [slow]);
  expect([invalid.length, lateness.length]).toEqual([Number(hasFailed), 1]);
});
