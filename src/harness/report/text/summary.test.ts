import { stripVTControlCharacters } from 'node:util';
import { describe, expect, test } from 'vitest';
import type { Run, ScenarioResult } from '../../result/schema.ts';
import { sampleRun } from '../../result/testing/sample-run.ts';
import { surveyedRun } from '../page/testing/surveyed-run.ts';
import { exitOf } from './verdict/exit.ts';
import { nextSteps } from './verdict/next-steps.ts';
import { renderSummary } from './summary.ts';

const PATH = 'results/20261122T160259Z-eb14d2c/run.json';

function summaryOf(run: Run, width: number, colour = false): string {
  return renderSummary({ ...run, exit: exitOf(run) }, { colour, width, path: PATH });
}

/** Returns a run with every possible problem in one scenario. */
function troubledRun(): Run {
  const run = sampleRun();
  run.scenarios.shift();
  const [scenario] = run.scenarios as [ScenarioResult];
  Object.assign(scenario, {
    status: 'aborted',
    statusReason: 'threshold response_time{phase:recovery} p(99)<500 was crossed at 14.0s',
    invalid: [
      'schedule lag p99 was 34.1ms, more than 10ms: the generator could not keep its own schedule on this machine',
      'the fault crash of leader had no observed effect',
    ],
    verdicts: { fast: 'invalid', correct: 'violated', explained: 'partial', changed: 'slower' },
  });
  Object.assign(scenario.faults[0] as object, {
    proof: { proven: false, observations: [] },
    electionMs: undefined,
    recoveredMs: undefined,
    notRecovered: true,
    overlaps: true,
  });
  Object.assign(scenario, { operationsLost: 2 });
  Object.assign(scenario.thresholds[0] as object, { passed: false, aborted: true, observed: 1_234 });
  scenario.thresholds.push({
    metric: 'operations_failed{phase:after,operation:write,load:registers}',
    threshold: 'rate<0.001',
    passed: false,
    aborted: false,
  });
  Object.assign(scenario.checks[0] as object, {
    verdict: 'violated',
    reason: 'key r17: no order of 41 operations explains the read of 640',
    explanation:
      'process 3  |-- write 812 --|\nprocess 5                    |-- read 640 --|   <- 812 was acknowledged before this began',
    explanationFile: 'leader-crash/violation-linearizability.txt',
  });
  Object.assign(scenario.checks[1] as object, { verdict: 'unknown', reason: 'the history is empty', operations: 0, counts: {} });
  return run;
}

describe('the summary', () => {
  test.each([
    ['a good run', 80, sampleRun],
    ['a good run', 120, sampleRun],
    ['a troubled run', 80, troubledRun],
  ])('of %s in %d columns', async (name, width, run) => {
    await expect(summaryOf(run(), width)).toMatchFileSnapshot(`./testing/${name.replaceAll(' ', '-')}-${width}.txt`);
  });

  test('with colour says the same as without', () => {
    for (const width of [80, 120]) {
      for (const [run, mark] of [
        [sampleRun(), '\u001b[32m✓'],
        [troubledRun(), '\u001b[31m✗'],
      ] as const) {
        const coloured = summaryOf(run, width, true);
        expect(stripVTControlCharacters(coloured)).toBe(summaryOf(run, width));
        expect(coloured).toContain(mark);
      }
    }
  });

  test.each([72, 80, 100, 117, 118, 140])('has no line wider than %d columns', (width) => {
    for (const run of [sampleRun(), troubledRun()]) {
      const wide = summaryOf(run, width)
        .split('\n')
        .filter((line) => line.length > width);
      expect(wide).toEqual([]);
    }
  });

  test('uses 72 to 140 columns of whatever terminal there is', () => {
    const rule = (width: number) =>
      summaryOf(sampleRun(), width)
        .split('\n')
        .find((line) => line.startsWith('── '));
    expect([20, 300].map((width) => rule(width)?.length)).toEqual([72, 140]);
  });

  test('tells by colour what nobody may overlook', () => {
    const text = summaryOf(troubledRun(), 80, true);
    for (const alarm of ['INVALID', 'ABORTED']) expect(text).toContain(`\u001b[1;41;97m ${alarm} \u001b[22;49;39m`);
  });

  test('is not steered by what is in a result', () => {
    const run = JSON.parse(
      JSON.stringify(sampleRun()).replaceAll('leader', String.raw`lea\u001b[2J\u001b]0;owned\u0007der\u202e`),
    ) as Run;
    expect(JSON.stringify(run)).toContain(String.raw`\u001b[2J`);
    const text = summaryOf(run, 80);
    // oxlint-disable-next-line no-control-regex -- the point of this test
    expect(text).not.toMatch(/[\u0000-\u0009\u000b-\u001f\u007f-\u009f\u202e]/);
    expect(text).toBe(summaryOf(sampleRun(), 80));
  });

  test('of microbenchmarks alone, of nothing, and of a scenario that never began', () => {
    const micro: Run = { ...sampleRun(), scenarios: [] };
    expect(summaryOf(micro, 80)).toContain('actor/ask               1.42us  0.80%');
    expect(summaryOf(micro, 80)).not.toContain('verdicts');
    const idle = { id: 'a/constant', status: 'idle' as const, error: 'like nothing', samples: 9, operationsPerSample: 1 };
    expect(summaryOf({ ...micro, microbenchmarks: [idle] }, 80)).toMatch(/a\/constant +no work\n[^]*✓ passed \(exit code 0\)/);
    const nothing = summaryOf({ ...micro, microbenchmarks: [] }, 80);
    expect(nothing).toContain('✗ failed (exit code 1)\n    - nothing was measured');
    const run = sampleRun();
    const empty = run.scenarios[0] as ScenarioResult;
    Object.assign(empty, {
      status: 'failed',
      statusReason: 'port 4001 is in use',
      statistics: [],
      timeline: [],
      checks: [],
      thresholds: [],
    });
    Object.assign(empty.verdicts, { fast: 'unchecked', correct: 'unchecked' });
    const failed = summaryOf({ ...run, scenarios: [empty] }, 80);
    expect(failed).toContain(' FAILED ');
    expect(failed).toContain('port 4001 is in use');
    expect(failed).not.toContain('response time');
    expect(failed).toContain('nothing was judged, because the run failed');
  });

  test('what a program printed keeps its lines', () => {
    const run = sampleRun();
    const [scenario] = run.scenarios as [ScenarioResult];
    Object.assign(scenario, { status: 'failed', statusReason: 'api ended before it was ready:\n  FATAL: no license\n  bye' });
    expect(summaryOf({ ...run, scenarios: [scenario] }, 80)).toContain('ready:\n      FATAL: no license\n      bye\n');
  });

  test('a fault says nothing of leaders and writes where there are none', () => {
    const run = sampleRun();
    const scenario = run.scenarios.find(({ faults }) => faults.length > 0) as ScenarioResult;
    const shown = (change: object) => {
      const faults = scenario.faults.map((fault) => ({ ...fault, ...change }));
      return summaryOf({ ...run, scenarios: [{ ...scenario, faults, roles: 'roles' in change ? [] : scenario.roles }] }, 80);
    };
    expect(shown({ electionMs: undefined })).toContain('recovery:   start to new leader not seen');
    expect(shown({ roles: [] })).not.toContain('start to new leader');
    expect(shown({ longestWriteGapMs: undefined })).not.toContain('first write');
    scenario.configuration = { loads: { a: { workload: { kind: 'grpc' } } } };
    expect(shown({})).toContain('start to first success 655ms');
  });

  test.each([
    [0, 'check found nothing wrong in 990 responses; there is no consistency checker'],
    [3, 'check found 3 wrong responses; there is no consistency checker'],
  ])('a check of single answers that found %i wrong is evidence, though no checker of consistency', (count, words) => {
    const { scenarios, ...run } = sampleRun();
    const [scenario] = scenarios as [ScenarioResult];
    const failed = { load: 'items', operation: 'GET', outcome: 'fail', phase: 'baseline' } as const;
    Object.assign(scenario, {
      configuration: { loads: { items: { workload: { kind: 'http', isChecked: true } } } },
      loads: [{ load: 'items', ended: 1_000, ok: 990, failed: 10, dropped: 0, runningMs: 1_000, okPerSecond: 990 }],
      failures: [
        { ...failed, code: 'ECONNREFUSED', count: 10 - count },
        { ...failed, code: 'CHECK_FAILED', count },
      ],
      checks: [],
      checked: { operations: 0, of: 1_000, succeeded: 0 },
    });
    scenario.verdicts.correct = 'unchecked';
    expect(summaryOf({ ...run, scenarios: [scenario] }, 200)).toContain(words);
  });

  test('merges histograms: the tail of a phase is not the mean of its operations', () => {
    const lines = summaryOf(sampleRun(), 80).split('\n');
    const baseline = lines.find((line) => line.includes('baseline  9,000')) as string;
    const write = lines.find((line) => line.includes('write     3,600')) as string;
    const max = (line: string) => line.trim().split(/\s+/).at(-1);
    expect(max(baseline)).toBe(max(write));
  });

  test('several loads have a row each, and one for what they met in a fault', () => {
    const run = troubledRun();
    const [scenario] = run.scenarios;
    const statistics = (scenario?.statistics ?? []).map((each) => ({
      ...each,
      load: each.operation === 'write' ? 'writers' : 'others',
    }));
    const counted = (load: string, ...phases: string[]) =>
      statistics
        .filter((each) => each.load === load && each.outcome === 'ok' && phases.includes(each.phase))
        .reduce((sum, { count }) => sum + count, 0)
        .toLocaleString('en');
    const text = summaryOf({ ...run, scenarios: run.scenarios.map((each) => ({ ...each, statistics })) }, 120);
    expect(summaryOf(run, 120)).not.toMatch(/^ +load (?!generator$| +code)/m);
    expect(text).toMatch(
      new RegExp(`^ +writers \\(\\d+ failed\\) +${counted('writers', 'baseline', 'fault', 'recovery', 'after')} `, 'm'),
    );
    expect(text).toMatch(new RegExp(`^ +writers \\(fault\\) +${counted('writers', 'fault')} `, 'm'));
    expect(text).toContain('times are of successes only');
  });
});

test('the summary names the page where there is one', () => {
  const options = { colour: false, width: 80, path: PATH };
  const page = 'results/20261122T160259Z-eb14d2c/report.html';
  expect(renderSummary(sampleRun(), { ...options, page })).toContain(`  result  ${PATH}\n  page    ${page}\n  next    `);
  expect(renderSummary(sampleRun(), options)).not.toContain('  page  ');
});

describe('what to run next', () => {
  const commands = (run: Run) => nextSteps({ ...run, exit: exitOf(run) }).map(({ command }) => command);

  test('follows from how the run went', () => {
    const good = sampleRun();
    good.microbenchmarks = [];
    expect(commands(good)).toEqual([
      'npm run bench -- --preset full',
      'npx --no-install windtunnel run leader-crash --seed 4712',
    ]);
    expect(commands(sampleRun())).toEqual(['npx --no-install windtunnel micro pool/acquire-release']);
    expect(commands({ ...good, status: 'interrupted' })).toEqual(['npx --no-install windtunnel bench --preset quick']);
    expect(commands(troubledRun())[0]).toBe('npx --no-install windtunnel run leader-crash --seed 4712');
    expect(commands({ ...good, scenarios: [], microbenchmarks: sampleRun().microbenchmarks.slice(0, 1) })).toContain(
      'npx --no-install windtunnel bench',
    );
  });

  test('is what the caller says, if it says so', () => {
    const text = renderSummary(sampleRun(), {
      colour: false,
      width: 80,
      path: PATH,
      next: [{ command: 'make coffee', why: 'first' }],
    });
    expect(text).toContain('next    make coffee  first\n');
  });
});

test('a run that was killed says so, with its notes, and its faults are not judged', () => {
  const run = troubledRun();
  const fault = { kind: 'crash', target: 'n1', nodes: [], startMs: 1, endMs: 2, proof: { proven: false, observations: [] } };
  const soFar = { status: 'interrupted' as const, faults: [fault], notes: ['the log of n1 was cut'] };
  const scenarios = run.scenarios.map((each) => ({ ...each, ...soFar }));
  const text = summaryOf({ ...run, status: 'interrupted', unfinished: true, scenarios }, 120);
  expect(text).toContain('UNFINISHED  the run was killed');
  expect(text).toContain('- the log of n1 was cut');
  expect(text).toMatch(/\? crash of n1, .*undecided/);
});

test('the mark for few responses is explained once, although several tables have it', () => {
  const run = surveyedRun(1);
  for (const row of run.scenarios[0].requests) row.timed = 12;
  for (const cell of run.scenarios[0].statistics) cell.count = 12;
  expect(summaryOf(run, 300).match(/fewer than 10 responses were slower/g)).toHaveLength(1);
});

test('a failed request that did not fail its iteration, as in a k6 script, is shown with its message', () => {
  const run = sampleRun();
  const title = 'errors that did not fail their iteration';
  expect(summaryOf(run, 120)).not.toContain(title);
  const [scenario] = run.scenarios as [ScenarioResult];
  const request = { load: 'default', operation: 'GET /orders', phase: 'baseline', outcome: 'fail', count: 7 } as const;
  scenario.stepFailures = [{ ...request, code: 'HTTP_503', message: 'the pool is exhausted' }];
  expect(summaryOf(run, 120).split(title)[1]).toMatch(/HTTP_503 +fail +7 .*\n +the pool is exhausted/);
});
