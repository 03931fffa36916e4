import { stripVTControlCharacters } from 'node:util';
import { describe, expect, test } from 'vitest';
import type { CriticalPath, ScenarioResult } from '../../../result/schema.ts';
import { tracedRun } from '../../../observe/traces/testing/traced-run.ts';
import { pathBlocks, pathSentence } from './path-table.ts';
import { formatPercent } from '../../../../runtime/numbers.ts';
import { styleOf } from '../layout/text.ts';
import { terminalLines } from '../layout/terminal-renderer.ts';
import { verdictsOf, verdictTable } from '../verdict/verdict-lines.ts';

const { scenario } = tracedRun();
const linesOf = (of: ScenarioResult, width = 80) => terminalLines(pathBlocks(of, width), styleOf(false), width);
const path = (shares: CriticalPath['shares']): CriticalPath => ({
  load: 'registers',
  phase: 'baseline',
  bucket: 'p99',
  traces: 5,
  responseMs: 12,
  shares,
});

describe('where the time went', () => {
  test('is a table of parts by phase and percentile', async () => {
    for (const width of [80, 100]) {
      const lines = linesOf(scenario, width);
      await expect(`${lines.join('\n')}\n`).toMatchFileSnapshot(`../testing/where-the-time-went-${width}.txt`);
      for (const line of lines) expect(line.length).toBeLessThanOrEqual(width);
    }
  });

  test('of a service has its statements in full, its failures, and a link to where the traces went', () => {
    const part = 'api: SELECT * FROM items WHERE shop = ? AND category = ? AND id = ?';
    const ok = path([
      { part, kind: 'statement', share: 0.74, calls: 61, callMs: 1.2, failedCalls: 0.4 },
      { part: 'api: waiting in front', kind: 'queue', share: 0.26 },
    ]);
    const exception = {
      service: 'api',
      part: 'api: GET /',
      type: 'TypeError',
      message: 'no item',
      traces: 5,
      traceId: 'a'.repeat(32),
    };
    const failed = { ...path([{ part: 'api: pg-pool.connect', share: 1 }]), code: 'HTTP_500', exceptions: [exception] };
    const where = { sentTo: 'otlp=http://jaeger:4318/v1/traces', page: 'http://jaeger:16686/trace/{traceId}' };
    const traces = scenario.traces && { ...scenario.traces, ...where, criticalPaths: [ok], failedPaths: [failed] };
    expect(linesOf({ ...scenario, traces }, 72).join('\n')).toMatchInlineSnapshot(`
      "  where the time went
                                                                      baseline
                                                                           p99
          response time                                                 12.0ms
          api: SELECT * FROM items WHERE shop = ? AND category = ? AN…     74%
          api: waiting in front                                            26%
          traces                                                             5
          - api: SELECT * FROM items WHERE shop = ? AND category = ? AND id =
            ?: 61 calls for each request, 1.20ms each, 0.4 of them failed
                                baseline
          failed                HTTP_500
          response time           12.0ms
          api: pg-pool.connect      100%
          traces                       5
          - api: GET / recorded TypeError: no item
          75 traces kept, 1 incomplete, each column is the mean of its traces
        traces sent to otlp=http://jaeger:4318/v1/traces
          the slowest: http://jaeger:16686/trace/25093344a001e04d37a97316d29529b9"
    `);
  });

  test('is as wide with colour as without', () => {
    const plain = terminalLines(pathBlocks(scenario, 100), styleOf(true), 100).map((line) =>
      stripVTControlCharacters(line).trimEnd(),
    );
    expect(plain).toEqual(linesOf(scenario, 100));
  });

  test('is left out when no part of it has a name', () => {
    const criticalPaths = [path([{ part: 'other', share: 1 }])];
    expect(linesOf({ ...scenario, traces: { ...(scenario.traces as object), criticalPaths } } as ScenarioResult)).toEqual([]);
  });

  test('names the loads when there are several', () => {
    const { traces } = scenario;
    const second = traces?.criticalPaths.map((each) => ({ ...each, load: 'bank' })) ?? [];
    const two = {
      ...scenario,
      traces: { ...(traces as object), criticalPaths: [...(traces?.criticalPaths ?? []), ...second] },
    } as ScenarioResult;
    expect(linesOf(two).filter((line) => /^ {2}(registers|bank)$/.test(line))).toEqual(['  registers', '  bank']);
  });

  test('has no heading for a load with nothing to show', () => {
    const failedPaths = [
      { ...scenario.traces.criticalPaths[0], load: 'bank', code: 'timeout', shares: [{ part: 'other', share: 1 }] },
    ];
    expect(linesOf({ ...scenario, traces: { ...scenario.traces, failedPaths } })).not.toContain('  bank');
  });

  test('of a run with other phases only is shown all the same, and of one without traces not at all', () => {
    const after = {
      ...scenario,
      traces: { ...scenario.traces, criticalPaths: scenario.traces?.criticalPaths.filter(({ phase }) => phase === 'after') },
    };
    expect(linesOf(after as ScenarioResult)[1]?.trim()).toBe('after');
    expect(linesOf({ ...scenario, traces: undefined })).toEqual([]);
    const nothing = {
      ...scenario,
      traces: { ...scenario.traces, kept: 0, incomplete: 0, spansLost: 0, list: [], criticalPaths: [] },
    } as ScenarioResult;
    expect(linesOf(nothing)).toEqual(['  where the time went', '    0 traces kept']);
  });

  test.each<[string, CriticalPath['shares']]>([
    [
      'p99: 62% fsync',
      [
        { part: 'network', share: 0.2 },
        { part: 'fsync', share: 0.62 },
        { part: 'apply', share: 0.18 },
      ],
    ],
    [
      'p99: 40% fsync, 35% network',
      [
        { part: 'network', share: 0.35 },
        { part: 'fsync', share: 0.4 },
      ],
    ],
    [
      'p99: 50% fsync, 28% network',
      [
        { part: 'network', share: 0.28 },
        { part: 'fsync', share: 0.5 },
      ],
    ],
    ['p99: nothing', []],
  ])('in a sentence: %s', (sentence, shares) => {
    expect(pathSentence('p99', shares)).toBe(sentence);
  });

  test.each([
    [0, '–'],
    [0.0004, '–'],
    [0.003, '0.3%'],
    [0.0096, '1%'],
    [0.62, '62%'],
    [1, '100%'],
  ])('a share of %d is %s', (share, text) => expect(formatPercent(share)).toBe(text));
});

test('the verdict says whether the slowest requests are explained', () => {
  const said = (of: ScenarioResult) =>
    terminalLines([verdictTable(verdictsOf(of))], styleOf(false), 200).find((line) => line.includes('explained?'));
  const diagnosis = { findings: [], notKnown: [], summary: 'nothing was slow' };
  expect(said({ ...scenario, diagnosis })).toMatch(/✓ complete +nothing was slow$/);
  const verdicts = { ...scenario.verdicts, explained: 'partial' as const };
  expect(said({ ...scenario, verdicts })).toMatch(/– partial +no findings were recorded$/);
});
