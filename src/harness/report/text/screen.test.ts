import { resolve } from 'node:path';
import { stripVTControlCharacters } from 'node:util';
import { describe, expect, test } from 'vitest';
import { readRun } from '../../result/storage/files.ts';
import type { Failure, Run, ScenarioResult, Statistic } from '../../result/schema.ts';
import { sampleRun, withRows } from '../../result/testing/sample-run.ts';
import { exitOf } from './verdict/exit.ts';
import { renderRunMarkdown } from '../formats/run-markdown.ts';
import { renderScreen } from './screen.ts';

const PLACES = { path: 'results/1/run.json', page: 'results/1/report.html' };
const screenOf = (run: Run, width = 100, colour = false) =>
  renderScreen({ ...run, exit: exitOf(run) }, { colour, width, ...PLACES });
const linesOf = (text: string) => text.trimEnd().split('\n');
const many = <T>(count: number, make: (at: number) => T) => Array.from({ length: count }, (_, at) => make(at));

/** As `windtunnel http` makes it. */
function httpRun(change: Partial<ScenarioResult> = {}): Run {
  const run = sampleRun();
  const [steady] = run.scenarios as [ScenarioResult];
  const scenario: ScenarioResult = {
    ...steady,
    name: 'get-localhost-3000',
    nodes: [],
    checks: [],
    statistics: steady.statistics.filter(({ operation }) => operation === 'read'),
    verdicts: { ...steady.verdicts, correct: 'unchecked' },
    thresholds: ['rate<0.01', 'rate<1'].map((threshold) => ({
      metric: 'operations_failed',
      threshold,
      observed: 0,
      passed: true,
      aborted: false,
    })),
    ...change,
  };
  return { ...run, command: ['http', 'localhost:3000'], microbenchmarks: [], scenarios: [{ ...withRows(scenario), ...change }] };
}

const failure = (at: number): Failure => ({
  load: 'requests',
  operation: 'GET',
  code: `HTTP_${500 + at}`,
  outcome: 'info',
  phase: 'baseline',
  message: 'the database is busy '.repeat(20),
  count: 100 - at,
});

const TROUBLE: Partial<ScenarioResult> = {
  invalid: many(5, (at) => `reason ${at} ${'is long '.repeat(60)}`),
  notes: many(9, (at) => `note ${at}`),
  failures: many(40, failure),
  thresholds: many(60, (at) => ({
    metric: 'response_time',
    threshold: `p(50)<${at}`,
    observed: 30,
    passed: at > 30,
    aborted: false,
  })),
  diagnosis: {
    findings: many(6, (at) => ({
      kind: 'x',
      headline: `finding ${at}`,
      sentence: `finding ${at}`,
      evidence: ['Seen.'],
      link: { to: 'log', member: 'api' },
    })),
    notKnown: [],
    summary: '',
  },
};

describe('the screen', () => {
  test('of a load test has no verdict that nobody asked for, and none of our own words', () => {
    expect(screenOf(httpRun())).toMatchInlineSnapshot(`
      "
        get-localhost-3000  20.0s · seed 4711

               count  ops/s  failed     p50     p95     p99     max
          all  5,000    250      0%  2.30ms  4.14ms  6.40ms  16.8ms

          ✓ operations_failed  rate<0.01  0%

        ✓ passed (exit code 0)

        page    results/1/report.html
        more    npx --no-install windtunnel report results/1
      "
    `);
    expect(screenOf(httpRun({ failures: [failure(0)] }))).not.toMatch(/\binfo\b|instrument|baseline|unchecked|\w\?/);
  });

  test.each([72, 100, 140])('of http keeps its size in %d columns, and the first of every kind of trouble', (width) => {
    const screen = screenOf(httpRun(TROUBLE), width);
    expect(linesOf(screen).length).toBeLessThanOrEqual(21);
    expect(Math.max(...linesOf(screen).map(({ length }) => length))).toBeLessThanOrEqual(width);
    for (const words of [
      'INVALID',
      'p(50)<0',
      'more thresholds did not hold',
      '? 29 thresholds undecided',
      'finding',
      'failed with',
      'reason 0',
      PLACES.page,
    ])
      expect(screen).toContain(words);
  });

  test.each([72, 100])('of the committed bench has every scenario and verdict in %d columns', async (width) => {
    const run = await readRun(resolve(import.meta.dirname, '../../../../results/baseline'));
    const screen = screenOf(run, width);
    const legendLines = width === 72 ? 15 : 8;
    const maxLines = 25 * run.scenarios.length + legendLines;
    expect(linesOf(screen).length).toBeLessThanOrEqual(maxLines);
    expect(screen).toMatch(
      /microbenchmarks[^]*steady[^]*✓ correct[^]*leader-crash[^]*during[^]*✓ correct[^]*new\s+leader[^]*✓ passed/,
    );
    expect(screen).toMatch(/bench --target docker\n.* stack up.*\n.* gate --base 'HEAD~1'\n$/);
    const troubled = { ...run, scenarios: run.scenarios.map((each) => ({ ...each, ...TROUBLE })) };
    const full = screenOf(troubled, width);
    expect(linesOf(full).length).toBeLessThanOrEqual(maxLines);
    expect(full.match(/✓ correct/g)).toHaveLength(run.scenarios.length);
  });

  test.for([
    ['SELECT … FROM posts #5f3a9c01', 1],
    ['SELECT id FROM posts', 0],
  ])('of a finding on `%s` has %d legend of a digest', ([query, legends]) => {
    const finding = {
      kind: 'x',
      headline: 'A query',
      sentence: `It runs \`${query}\`.`,
      evidence: [],
      link: { to: 'log', member: 'api' },
    };
    const screen = screenOf(httpRun({ diagnosis: { findings: [finding, finding], notKnown: [], summary: '' } }));
    expect(screen.match(/A mark such as .*is not SQL/g) ?? []).toHaveLength(legends);
  });

  test('names the statement that failed most often', () => {
    const edge = { from: 'app', to: 'db', calls: 50 };
    const byName = [
      { ...edge, name: 'SELECT id', errors: 1 },
      { ...edge, name: 'SELECT titel', errors: 7 },
    ];
    const run = httpRun({ calls: { dependencies: [{ ...edge, errors: 8 }], byName, routes: [] } });
    expect(screenOf({ ...run, command: ['run'] })).toContain('8 failed. `SELECT titel` failed 7 times.');
  });

  test('of bench says what it measures, and suggests no gate without microbenchmarks', () => {
    const screen = screenOf({ ...sampleRun(), command: ['bench'], microbenchmarks: [] });
    expect(screen).toMatch(/microbenchmarks +none ran[^]*not on your application[^]*compare-and-sets/);
    expect(screen).not.toContain('gate --base');
  });

  test('of bench shows spreads, unsettled times and the size of the load', () => {
    const run = { ...sampleRun(), command: ['bench'] };
    for (const each of run.microbenchmarks) each.unsettled = 'warming up';
    for (const each of run.scenarios) Object.assign(each, { machineFit: { size: 'minimal', rateShare: 0.1 } });
    expect(screenOf(run)).toMatch(/~\S+s +[\d.]+%[^]*~ did not settle \(warming up[^]*--load-size minimal/);
  });

  test('of bench leads to the command that runs only the microbenchmarks', () => {
    expect(screenOf({ ...sampleRun(), command: ['bench'] })).toMatch(/microbenchmarks only +npx --no-install windtunnel micro\n/);
  });

  test('of bench suggests containers only after a run without them', () => {
    const run = { ...sampleRun(), command: ['bench'] };
    expect(screenOf(run)).toContain('bench --target docker');
    const scenarios = run.scenarios.map((scenario) => ({ ...scenario, target: 'docker' }));
    expect(screenOf({ ...run, scenarios })).not.toContain('bench --target docker');
  });

  test('links to the slowest trace of all scenarios, and to the one with the most calls', () => {
    const run = { ...sampleRun(), command: ['run'] };
    const traces = { kept: 1, incomplete: 0, spansReceived: 0, spansDropped: 0, spansLost: 0, criticalPaths: [] };
    for (const [at, scenario] of run.scenarios.slice(0, 2).entries()) {
      const kept = { phase: 'baseline', traceId: `of-${at}`, responseMs: 1e6 + at };
      scenario.traces = { ...traces, page: 'http://jaeger/{traceId}', list: [kept], withMostCalls: 'busy' };
    }
    expect(screenOf(run)).toContain('trace   http://jaeger/of-1\n  calls   http://jaeger/busy\n');
  });

  test('shows a violation with its drawing and file, and the last lines of a program that did not start', () => {
    const run = { ...sampleRun(), command: ['run', 'a', 'b'] };
    const [first, second] = run.scenarios as [ScenarioResult, ScenarioResult];
    Object.assign(first, { status: 'failed', statusReason: 'api ended with code 1\nError: no such table' });
    second.verdicts.correct = 'violated';
    Object.assign(second.checks[0] as object, {
      verdict: 'violated',
      reason: 'a stale read',
      explanation: '|-- read 640 --|',
      explanationFile: 'b/violation.txt',
    });
    for (const words of [
      'Error: no such table',
      'api ended with code 1',
      '|-- read 640 --|',
      'results/1/b/violation.txt',
      'a stale read',
      'exit code 95',
      'pool/acquire-release failed',
    ])
      expect(screenOf(run)).toContain(words);
  });

  test('puts a heading above the output of a failed start, and none into the verdict', () => {
    const run = sampleRun();
    Object.assign(run.scenarios[0] as object, {
      status: 'failed',
      statusReason: 'the job m failed. The end of m.log:\n  no table',
    });
    expect(screenOf(run)).toMatch(/The end of m\.log:\n +no table\n[^]*failed: the job m failed\.\n/);
  });

  test("has a flow's requests, checks and caught errors", () => {
    const { statistics } = sampleRun().scenarios[0] as ScenarioResult;
    const screen = screenOf(
      httpRun({
        steps: statistics.filter(({ operation }) => operation === 'write').map((each) => ({ ...each, operation: 'log in' })),
        stepFailures: [{ ...failure(3), outcome: 'fail', message: 'later' }],
        ownMetrics: [
          { kind: 'trend', load: 'a', name: 'basket', count: 3, min: 0.00125, mean: 2, max: 12_345 },
          { kind: 'check', load: 'a', name: 'has a name', count: 200, passed: 150 },
        ],
      }),
    );
    expect(screen).toMatch(/^ +step log in +4,000 /m);
    expect(screen).toContain('✗ has a name: 150 of 200 passed (75.0%)\n    · basket: 3 values, min 0.00125, avg 2, max 12,345');
    expect(screen).toContain('✗ 97 failed with HTTP_503: later');
  });

  const onRequests = { metric: 'http_req_duration{name:login}', threshold: 'p(95)<900', observed: 1_100, aborted: false };

  test('says which time the table has, and which a threshold', () => {
    const screen = screenOf(httpRun({ thresholds: [{ ...onRequests, passed: false }] }));
    expect(screen).toContain('the times above include waits in the client, which are left out of http_req_duration');
    expect(screen).not.toContain('did not hold');
  });

  test('ends with the threshold that is undecided', () => {
    const thresholds = [{ ...onRequests, passed: false, undecided: true as const, note: 'p95 needs 200' }];
    expect(screenOf(httpRun({ thresholds }), 140)).toMatch(
      /cannot be judged \(exit code 96\)\n +- threshold http_req_duration\S+ p\(95\)<900 is undecided: .*needs 200/,
    );
  });

  test.each([
    ['warmup', 'request_time', '', true],
    ['baseline', 'request_time', '', false],
    ['warmup', 'request_time{phase:warmup}', '', false],
    ['warmup', 'request_time', '; measured in the warm-up, because there were no later samples', false],
  ] as const)('with operations in the %s, says if %s leaves them out%s', (phase, metric, more, isSaid) => {
    const statistics = (sampleRun().scenarios[0] as ScenarioResult).statistics.map((each) => ({ ...each, phase }));
    const thresholds = [{ ...onRequests, metric, passed: true, note: `maximum of 22 operations; p95 needs 200${more}` }];
    expect(screenOf(httpRun({ statistics, thresholds }))).toContain(`22 operations${isSaid ? ' after the warm-up' : ''}; p95`);
  });

  test.each([
    [1_020, 28, true],
    [60, 5, false],
    [900, 600, false],
  ])('with %d ms in the warm-up and %d ms after it, a remark on its slowest response is %s', (warmUpMs, laterMs, isSaid) => {
    const ok = (sampleRun().scenarios[0] as ScenarioResult).statistics.find(({ outcome }) => outcome === 'ok') as Statistic;
    const statistics: Statistic[] = [
      { ...ok, phase: 'warmup', count: 334, responseTime: { ...ok.responseTime, max: warmUpMs } },
      { ...ok, phase: 'baseline', responseTime: { ...ok.responseTime, max: laterMs } },
    ];
    const requests = [{ count: 834, failed: 0, perSecond: 25, okPerSecond: 25, timed: 500, inWarmUp: 334 }];
    expect(/the times leave out the warm-up.*/.exec(screenOf(httpRun({ statistics, requests })))?.[0]).toBe(
      isSaid ? 'the times leave out the warm-up: 334 operations, of which the slowest took 1.0s' : undefined,
    );
  });

  test.each([
    [0.1, '1 means 100%, not 1%'],
    [0.005, 'one must succeed'],
  ])('explains rate<1 when a share of %d has failed', (observed, remark) => {
    const thresholds = [{ metric: 'operations_failed', threshold: 'rate<1', observed, passed: true, aborted: false }];
    expect(screenOf(httpRun({ thresholds }))).toContain(remark);
  });

  test('says the same with colour, and no name controls the terminal', () => {
    const run = httpRun({ ...TROUBLE, name: 'a\u001b[2Jb' });
    expect(stripVTControlCharacters(screenOf(run, 100, true))).toBe(screenOf(run));
    expect(screenOf(run)).not.toContain('\u001b');
  });
});

describe('Markdown', () => {
  test('has the verdict, figures and thresholds of every scenario', async () => {
    const run = sampleRun();
    await expect(renderRunMarkdown({ ...run, exit: exitOf(run) })).toMatchFileSnapshot('./testing/run.md');
  });

  test.each([
    ['<b>_a_ @team #1', '`<b>_a_ @team #1`'],
    ['a`@b', '<code>a&#96;&#64;b</code>'],
    ['a|b', '<code>a&#124;b</code>'],
    ['a\\', '<code>a&#92;</code>'],
  ])('%j is a code span only if it cannot end that or its cell', (message, cell) => {
    const thresholds = [{ metric: 'checks', threshold: 'rate>0', observed: 1, passed: true, aborted: false, note: message }];
    const markdown = renderRunMarkdown(httpRun({ thresholds, failures: [{ ...failure(0), message }] }));
    expect(markdown).toContain(`| ${cell} |\n`);
    expect(markdown).toContain(`- ✗ 100 failed with \`HTTP_500, maybe applied\`: ${cell}\n`);
  });

  test("a server's message stays text, and long lists are cut", () => {
    const message = '| <img src=x> @team #1 [a](http://b)\n## title';
    const markdown = renderRunMarkdown(httpRun({ failures: many(80, (at) => ({ ...failure(at), message })) }));
    expect(markdown).not.toMatch(/<img|@team|[^&]#1|\[a\]|## title/);
    expect(markdown).toContain('The page has 30 more.');
    expect(linesOf(markdown).filter((line) => line.includes('img'))).toHaveLength(50);
  });

  test('long tables and long texts are cut', () => {
    const thresholds = TROUBLE.thresholds?.map((each) => ({ ...each, note: 'x'.repeat(1_000) })) ?? [];
    const markdown = renderRunMarkdown(httpRun({ thresholds }));
    expect(markdown).toContain('The page has 10 more.');
    expect(markdown).toContain(`\`${'x'.repeat(399)}…\``);
  });
});

test('a run whose requests ended on a login page says so, on the screen and in Markdown', () => {
  const redirects = { followed: 200, requests: 200, endings: [{ place: '/login', count: 200 }] };
  const run = httpRun({
    network: [{ load: 'a', connections: 1, resent: 0, bytesSent: 1, bytesReceived: 1, redirects }],
    loads: [],
  });
  expect(screenOf(run)).toContain('! redirected: all 200 requests ended at /login,');
  expect(renderRunMarkdown(run)).toContain('all 200 requests ended at /login,');
});

test('a fault that began slowly says so, and nothing about pods', () => {
  const [fault] = sampleRun().scenarios.flatMap(({ faults }) => faults);
  const doubt = 'the fault took 4.0s to begin';
  const run = httpRun({ faults: fault ? [{ ...fault, proof: { proven: true, observations: [doubt], doubt } }] : [] });
  expect(screenOf(run, 200)).toContain(`! crash: ${doubt}`);
  expect(screenOf(run, 200)).not.toContain('pods');
});

test('a fault that may have met no load says so on the screen and in Markdown, and the run still passes', () => {
  const [fault] = sampleRun().scenarios.flatMap(({ faults }) => faults);
  const doubt = 'no request failed, but api-1 may have received none';
  const proof = { proven: true, observations: [doubt], doubt, doubtKind: 'unseen-load' as const };
  const run = httpRun({ faults: fault ? [{ ...fault, unavailableMs: 0, proof }] : [] });
  expect(screenOf(run, 200)).toContain(`! crash: ${doubt}`);
  expect(screenOf(run, 200)).toContain(', perhaps all on other pods');
  expect(renderRunMarkdown(run)).toContain(doubt);
  expect(exitOf(run).code).toBe(0);
});

test('operations that were cut off name the option that gives them more time', () => {
  const failures = [{ ...failure(0), code: 'cut-off', message: undefined }];
  expect(renderRunMarkdown(httpRun({ failures }))).toMatch(/100 failed with `cut-off.*raise gracefulStop/);
});

describe('URLs that always fail', () => {
  function screenAfter(surveyFailure: string): string {
    const names = ['url1', 'url2'];
    const loads = Object.fromEntries(
      names.map((load, at) => [load, { workload: { kind: 'http', method: 'GET', url: `/${at}` } }]),
    );
    return screenOf(
      httpRun({
        configuration: { loads },
        loads: names.map((load) => ({ load, ok: 0, ended: 8, failed: 8, dropped: 0, okPerSecond: 0 })),
        failures: names.map((load, at) => ({ ...failure(0), load, code: `HTTP_40${at + 1}`, message: 'no', count: 8 })),
        network: [{ load: 'url1', connections: 6, bytesReceived: 0 }],
        survey: { routes: [{ load: 'url1', name: 'GET /0', sent: 3, failed: 3, failure: surveyFailure }] },
        notes: [`3 of 3 requests of GET /0 failed in the survey (HTTP_${surveyFailure})`],
        thresholds: [{ metric: 'operations_failed', threshold: 'rate<0.01', observed: 1, passed: false, isDefault: true }],
      }),
    );
  }

  test('have their error once, with their route', () => {
    expect(screenAfter('401').match(/.*401/g)).toEqual(['    - all 8 requests of GET /0 failed: HTTP_401']);
  });

  test('are not all blamed on the most frequent of several errors', () => {
    const loads = [{ load: 'web', ok: 0, ended: 10, failed: 10, dropped: 0, okPerSecond: 0 }];
    const failures = [
      { ...failure(0), load: 'web', code: 'HTTP_500', count: 7 },
      { ...failure(0), load: 'web', code: 'deadline-exceeded', count: 3 },
    ];
    expect(screenOf(httpRun({ loads, failures }))).toMatch(/all 10 operations .*failed, most often with HTTP_500/);
  });

  test('keep a different error of the survey', () => {
    expect(screenAfter('500')).toContain('GET /0: in the survey, every request failed (HTTP_500)');
  });

  test('get a screen that explains the default threshold and the connections', () => {
    expect(screenAfter('401')).toMatch(/6 load generator connections[^]*100% +default limit on failures/);
  });
});

test.each([
  [0, /traces {2}sent to otlp=http:\/\/collector\n +trace {3}http:\/\/jaeger\/(ab){16}\n +calls {3}http:\/\/jaeger\/cd\n/],
  [40, /traces {2}incomplete, 40 spans lost: HTTP 400; traces go to otlp=http:\/\/collector\n +more /],
])('with %i lost spans, the screen links to traces only if the collector has them all', (spansLost, expected) => {
  const kept = { traceId: 'ab'.repeat(16), keptFor: ['slowest'], load: 'a', operation: 'read', phase: 'baseline', outcome: 'ok' };
  const traces = {
    kept: 1,
    incomplete: 0,
    spansReceived: 2,
    spansDropped: 0,
    spansLost,
    criticalPaths: [],
    withMostCalls: 'cd',
    list: [{ ...kept, startMs: 0, responseMs: 1, serviceMs: 1 }],
    sentTo: 'otlp=http://collector',
    page: 'http://jaeger/{traceId}',
    ...(spansLost > 0 && { lostBecause: 'HTTP 400; traces go to otlp=http://collector' }),
  };
  expect(screenOf(httpRun({ traces } as Partial<ScenarioResult>))).toMatch(expected);
});
