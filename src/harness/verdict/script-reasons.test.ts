import { expect, test } from 'vitest';
import type { Reason } from '../result/parts/reasons.ts';
import type { ScriptResult } from '../result/parts/script.ts';
import type { ScenarioResult, ThresholdResult } from '../result/schema.ts';
import { judgeGeneratorsOfScript } from './lateness.ts';
import { withScriptReasons } from './script-reasons.ts';

const OWN = { metric: 'checks', threshold: 'rate>0.5', script: { type: 'rate', contains: 'default' }, aborted: false } as const;
const DEFAULT = { metric: 'operations_failed', threshold: 'rate<0.01', observed: 1, passed: false, aborted: false };
const OF_RULES: Reason[] = [
  { kind: 'threshold', exitCode: 99, threshold: 1 },
  { kind: 'casualty', exitCode: 99, casualty: 0 },
];

test.each<[string, Partial<ScriptResult>, Partial<ThresholdResult>, string]>([
  ['the default rules warn', {}, {}, 'threshold 0, casualty 0, only-thresholds 0'],
  ["the script's threshold fails the run", {}, { passed: false }, 'threshold 99, threshold 0, casualty 0'],
  [
    'a threshold without samples warns',
    {},
    { observed: undefined },
    'empty-threshold 0, threshold 0, casualty 0, only-thresholds 0',
  ],
  ['the default rules count if asked', { onlyThresholds: false }, {}, 'threshold 99, casualty 99'],
  ['what is missing is the only reason', { stops: [{ kind: 'unsupported', message: '' }] }, {}, 'script-stopped 104'],
  [
    'a script can fail its test',
    { onlyThresholds: false, stops: [{ kind: 'fail', message: '' }] },
    {},
    'script-stopped 99, threshold 99, casualty 99',
  ],
])('%s', (_name, script, own, expected) => {
  const thresholds = [{ ...OWN, observed: 1, passed: true, ...own }, DEFAULT];
  const scenario = { status: 'complete', thresholds, script: { onlyThresholds: true, stops: [], ...script } };
  const reasons = withScriptReasons(OF_RULES, scenario as unknown as ScenarioResult);
  expect(reasons.map(({ kind, exitCode }) => `${kind} ${exitCode}`).join(', ')).toBe(expected);
});

const UNFINISHED = { loads: [{ ended: 4, failed: 4, dropped: 0 }], errors: [{ code: 'cut-off' }] };
const NO_SUCCESS: Reason = { kind: 'load-without-success', exitCode: 99, load: 0 };
const INVALID: Reason = { kind: 'invalid', exitCode: 96, invalid: 0 };
const allFailed = (code: string) => ({ requests: [{ count: 4, failed: 4 }], stepFailures: [{ code }] });
const SLOW = { ...OWN, script: { type: 'trend' }, observed: 9, passed: false };
const LATE = { invalidKinds: ['lateness'], invalid: ['late'], lateness: ['late'], instrument: { lag: {}, eventLoopDelay: {} } };

test.each<[string, Reason[], object, number[]]>([
  [
    'every iteration has thrown',
    [NO_SUCCESS],
    { ...UNFINISHED, errors: [{ code: 'TypeError' }], requests: [{ count: 4, failed: 0 }] },
    [99],
  ],
  ['every request hangs', [NO_SUCCESS], { ...UNFINISHED, ...allFailed('cut-off') }, [99]],
  ['working iterations outlast the test', [NO_SUCCESS], { ...UNFINISHED, requests: [{ count: 90, failed: 4 }] }, []],
  ['no server listens', [], allFailed('ECONNREFUSED'), [99]],
  ['the server responds with errors', [], allFailed('HTTP_500'), []],
  ['the run is invalid', [INVALID], { invalid: ['the clocks differ'], invalidKinds: ['other'] }, [96]],
  ['a blocked generator has spoiled a time', [INVALID], { ...LATE, thresholds: [SLOW] }, [96]],
])('although only thresholds count: %s', (_name, given, fields, codes) => {
  const scenario = { status: 'complete', thresholds: [], errors: [], script: { onlyThresholds: true, stops: [] }, ...fields };
  const reasons = withScriptReasons(given, scenario as unknown as ScenarioResult);
  expect(reasons.map(({ exitCode }) => exitCode).filter(Boolean)).toEqual(codes);
});

test.each([true, false])('a late generator makes the run of a script invalid only if a time has failed: %s', (hasFailed) => {
  const { invalid, lateness } = judgeGeneratorsOfScript(['it was blocked'], [{ ...SLOW, passed: !hasFailed } as ThresholdResult]);
  expect([invalid.length, lateness.length]).toEqual([Number(hasFailed), 1]);
});
