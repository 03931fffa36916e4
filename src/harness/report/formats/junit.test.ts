import { expect, test } from 'vitest';
import { known } from '../../../runtime/assert.ts';
import { exitOf } from '../text/verdict/exit.ts';
import type { CheckResult, Run, ScenarioResult } from '../../result/schema.ts';
import { sampleRun } from '../../result/testing/sample-run.ts';
import { junit } from './junit.ts';
import { REPORTERS } from './registry.ts';

const sample = sampleRun();
const crash = known(sample.scenarios[1], 'the sample has a scenario with a fault');
const fault = known(crash.faults[0], 'it has a fault');
const threshold = { metric: 'response_time', threshold: 'p(99)<5', observed: 2, passed: true, aborted: false };
const check: CheckResult = { checker: 'linearizability', verdict: 'valid', operations: 9, durationMs: 1, counts: {} };
const load = { load: 'a', ended: 9, ok: 9, failed: 0, dropped: 0, runningMs: 1, okPerSecond: 1 };

async function xmlOf(changes: Partial<ScenarioResult>, ofRun: Partial<Run> = {}): Promise<string> {
  const scenario = { ...crash, loads: [load], thresholds: [threshold], checks: [check], faults: [fault], ...changes };
  const run = { ...sample, microbenchmarks: [], scenarios: [scenario], ...ofRun };
  return (await junit.render({ ...run, exit: exitOf(run) }, { resultPath: 'run.json' })) as string;
}

/** Such as 'failure: check linearizability'. */
function casesOf(xml: string): string[] {
  const found = xml.matchAll(/<testcase classname="[^"]*" name="([^"]*)" time="[\d.]+"(?:\/>|><(\w+))/g);
  return [...found].map(([, name, outcome = 'passed']) => `${outcome}: ${name}`);
}

const [RUN, END, VALID, LOAD] = ['the run passes', 'runs to its end', 'the measurement is valid', 'load a has successes'];
const THRESHOLD = 'threshold response_time p(99)&lt;5';
const CHECK = 'check linearizability';
const FAULT = 'fault crash of leader has an effect';

test('a scenario is a suite, with a case for all that it is judged by', async () => {
  const xml = await xmlOf({});
  expect(casesOf(xml)).toEqual([RUN, END, VALID, LOAD, THRESHOLD, CHECK, FAULT].map((name) => `passed: ${name}`));
  expect(xml).toMatch(
    /<testsuite name="leader-crash" .* timestamp="[\d-]+T[\d:]+" .* tests="6" failures="0" errors="0" skipped="0"/,
  );
  expect(xml).toContain(`${THRESHOLD}: observed 2`);
  expect(REPORTERS).toContain(junit);
});

test.each<[string, string, Partial<ScenarioResult>, string]>([
  ['failure', THRESHOLD, { thresholds: [{ ...threshold, observed: 7, passed: false }] }, 'observed 7'],
  ['error', THRESHOLD, { thresholds: [{ ...threshold, passed: false, undecided: true, note: 'too few' }] }, 'too few'],
  ['failure', CHECK, { checks: [{ ...check, verdict: 'violated', reason: 'stale', explanation: 'a\nb' }] }, 'stale\na\nb'],
  ['error', CHECK, { checks: [{ ...check, verdict: 'unknown', reason: 'no time' }] }, 'no time'],
  ['error', FAULT, { faults: [{ ...fault, proof: { proven: false, observations: ['still up'] } }] }, 'still up'],
  ['failure', LOAD, { loads: [{ ...load, ok: 0, failed: 9 }] }, '9'],
])('%s of %s, with its reason', async (outcome, name, changes, reason) => {
  const xml = await xmlOf(changes);
  expect(casesOf(xml).filter((each) => !each.startsWith('passed'))).toEqual([`${outcome}: ${RUN}`, `${outcome}: ${name}`]);
  expect(
    xml
      .slice(xml.indexOf(`name="${name}"`))
      .split(`</${outcome}>`)[0]
      ?.split(`type="${outcome}">`)[1],
  ).toContain(reason);
  expect(xml).toContain(`tests="6" ${outcome === 'failure' ? 'failures="1" errors="0"' : 'failures="0" errors="1"'}`);
});

test.each<[Partial<ScenarioResult>, string[]]>([
  [{ invalid: ['the generator was late'] }, [`error: ${RUN}`, `passed: ${END}`, `error: ${VALID}`]],
  [{ status: 'interrupted' }, [`error: ${RUN}`, `error: ${END}`]],
  [{ status: 'failed', statusReason: 'no start' }, [`error: ${RUN}`, `error: ${END}`]],
  [{ status: 'aborted' }, [`failure: ${RUN}`, `failure: ${END}`]],
])('nothing that is judged passes in a scenario with %j', async (changes, expected) => {
  expect(casesOf(await xmlOf(changes)).filter((each) => !each.startsWith('skipped'))).toEqual(expected);
});

test('a load without a success is skipped if that is only a warning', async () => {
  const xml = await xmlOf({
    script: { stops: [] },
    loads: [{ ...load, ok: 0, failed: 9 }],
    reasons: [{ kind: 'load-without-success', exitCode: 0, load: 0 }],
  });
  expect(casesOf(xml)).toContain(`skipped: ${LOAD}`);
  expect(xml).not.toMatch(/<(failure|error)/);
});

test('a run that was killed between scenarios, or measured nothing, is not green', async () => {
  expect(casesOf(await xmlOf({}, { status: 'interrupted', unfinished: true }))).toContain(`error: ${RUN}`);
  expect(casesOf(await xmlOf({}, { scenarios: [] }))).toEqual([`error: ${RUN}`]);
});

test('microbenchmarks are a suite', async () => {
  const microbenchmarks = (['ok', 'failed', 'idle'] as const).map((status) => ({
    ...known(sample.microbenchmarks[0], 'the sample has one'),
    id: `a/${status}`,
    status,
  }));
  const cases = casesOf(await xmlOf({}, { scenarios: [], microbenchmarks }));
  expect(cases).toEqual([`error: ${RUN}`, 'passed: a/ok', 'error: a/failed', 'skipped: a/idle']);
});

test('no two cases have one name', async () => {
  const xml = await xmlOf({ faults: [fault, fault], skippedFaults: [{ ...fault, atMs: 1, reason: 'no leader' }] });
  expect(casesOf(xml).slice(-3)).toEqual([`passed: ${FAULT}`, `passed: ${FAULT} (2)`, `skipped: ${FAULT} (3)`]);
  expect(await xmlOf({}, { scenarios: [crash, crash] })).toContain('classname="leader-crash (2)"');
});

test("users' text stays text", async () => {
  const xml = await xmlOf({ invalid: ['<a b="c">&]]>\t\r\u0000\u001b\u0085\ud800x\udc00\uffff😀é'] });
  const rest = String.raw`&#13;\u0000\u001b\u0085\ud800x\udc00\uffff😀é`;
  expect(xml).toContain(
    `<error message="&lt;a b=&quot;c&quot;&gt;&amp;]]&gt;&#9;${rest}" type="error">&lt;a b="c"&gt;&amp;]]&gt;\t${rest}</error>`,
  );
});
