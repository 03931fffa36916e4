import { stripVTControlCharacters } from 'node:util';
import { describe, expect, test } from 'vitest';
import { concludeComparison, COUNT_TOPIC } from '../../../compare/recorded/comparison-questions.ts';
import { COMPARISON_VERSION, type Comparison } from '../../../result/documents/comparison.ts';
import { renderComparisonMarkdown } from '../../formats/comparison-markdown.ts';
import { renderComparison } from './comparison-text.ts';
import type { RecordedTimeRow } from '../../../result/documents/recorded-rows.ts';
import { checked } from '../../../compare/testing/documents.ts';

const time = (
  name: string,
  verdict: RecordedTimeRow['verdict'],
  ratio: number,
  more: Partial<RecordedTimeRow> = {},
): RecordedTimeRow => ({
  type: 'recorded time',
  kind: 'microbenchmark',
  experiment: name,
  metric: 'median',
  figure: more.metric ?? '',
  unit: 'ns',
  better: 'lower',
  base: { value: 1_420, interval95: [1_400, 1_440] },
  head: { value: 1_420 * ratio, interval95: [1_400 * ratio, 1_440 * ratio] },
  ratio,
  ratioInterval: [0.97 * ratio, 1.03 * ratio],
  verdict,
  ...more,
});

/** A scenario's number without a ratio. */
const single = (metric: string, reason: string, verdict: RecordedTimeRow['verdict']): RecordedTimeRow => ({
  type: 'recorded time',
  kind: 'scenario',
  experiment: 'steady',
  metric,
  figure: metric,
  unit: 'per second',
  better: 'higher',
  base: { value: 1_000 },
  head: { value: 1_400 },
  verdict,
  reason,
});

function comparison(more: Partial<Comparison> = {}): Comparison {
  const p50 = {
    kind: 'scenario',
    metric: 'registers read baseline p50',
    unit: 'ms',
    base: { value: 13.8 },
    head: { value: 13.9 },
  } as const;
  const failed: RecordedTimeRow = {
    type: 'recorded time',
    kind: 'microbenchmark',
    experiment: 'pool/with',
    figure: '',
    metric: 'median',
    unit: 'ns',
    better: 'lower',
    base: { value: 569 },
    verdict: 'undecided',
    isIncomparable: true,
    reason: 'failed in HEAD: PoolClosedError: the pool is closed',
  };
  return checked({
    schema: 'windtunnel-comparison',
    schemaVersion: COMPARISON_VERSION,
    base: { id: '20261122T160259Z-eb14d2c', startedAt: '2026-11-22T16:02:59.000Z', commit: 'eb14d2c0f5', dirty: false },
    head: { id: '20261123T090000Z-77aa01f-dirty', startedAt: '2026-11-23T09:00:00.000Z', commit: '77aa01f9d2', dirty: true },
    differences: [],
    onTimes: 'Slower times do not fail this command.',
    drift: { ratio: 1.08, measurements: 4 },
    correctness: [],
    measurements: [
      time('actor/ask', 'slower', 2.4),
      time('actor/tell', 'faster', 0.31),
      time('actor/tell', 'undecided', 1.2, { metric: 'p99' }),
      time('breaker/execute', 'same', 1.01),
      failed,
      time('steady', 'same', 1, p50),
      single('knee', 'each run has only one value, so there is no confidence interval', 'undecided'),
    ],
    counts: [
      {
        benchmark: 'raft/propose',
        count: 'messages',
        base: { counted: 400, operations: 100 },
        head: { counted: 401, operations: 100 },
        verdict: 'more',
      },
      {
        benchmark: 'node/append-64',
        count: 'fsyncs',
        base: { counted: 4, operations: 256 },
        head: { counted: 4, operations: 256 },
        verdict: 'same',
      },
    ],
    allocations: [
      { benchmark: 'actor/ask', base: 312, head: 1_469 },
      { benchmark: 'actor/tell', base: 48, head: 49 },
    ],
    onlyInBase: ['store/apply'],
    onlyInHead: ['leader-crash'],
    questions: [
      {
        topic: COUNT_TOPIC,
        name: 'raft/propose messages',
        answer: 'failed',
        exitCode: 94,
        summary: 'regression',
        reason: 'raft/propose: 4 messages per operation became 4.01',
      },
      { topic: COUNT_TOPIC, name: 'node/append-64 fsyncs', answer: 'held' },
    ],
    exit: { code: 94, reasons: ['raft/propose: 4 messages per operation became 4.01'] },
    ...more,
  });
}

describe('the text', () => {
  test.each([72, 120])('in %d columns', async (width) => {
    const text = renderComparison(comparison(), { colour: false, width });
    for (const line of text.split('\n')) expect(line.length).toBeLessThanOrEqual(width);
    await expect(text).toMatchFileSnapshot(`../testing/comparison-${width}.txt`);
  });

  test('colours change nothing but the colour', () => {
    const coloured = renderComparison(comparison(), { colour: true, width: 100 });
    expect(coloured).toContain('\u001b[31mslower\u001b[39m');
    expect(coloured).toContain('\u001b[32mfaster\u001b[39m');
    expect(stripVTControlCharacters(coloured)).toBe(renderComparison(comparison(), { colour: false, width: 100 }));
  });

  test('another environment is named with how much it matters, and every time keeps its ratio', () => {
    const differences = [
      { what: 'kernel', base: '6.1.1', head: '6.1.2', matters: 'little' },
      { what: 'CPU', base: 'A', head: 'B', matters: 'much' },
    ] as const;
    const text = renderComparison(comparison({ differences: [...differences] }), { colour: false, width: 100 });
    expect(text).toContain('  another environment, which matters much: CPU A, and B\n');
    expect(text).toContain('  another environment, which matters little: kernel 6.1.1, and 6.1.2\n');
    expect(text).toContain('x2.40');
  });

  test('what changed comes first, by its size; the rest is folded unless all is asked for', () => {
    const text = renderComparison(comparison(), { colour: false, width: 100 });
    expect(text.indexOf('✗ regression')).toBeLessThan(text.indexOf('actor/tell '));
    expect(text.indexOf('actor/tell ')).toBeLessThan(text.indexOf('actor/ask '));
    expect(text).not.toContain('breaker/execute');
    expect(text).toContain('4 other times without a clear change, and 1 undecided time: --all lists them');
    expect(renderComparison(comparison(), { colour: false, width: 100, all: true })).toContain('breaker/execute');
  });

  test('a time that cannot be compared is not counted as unchanged', () => {
    const measurements = [time('actor/ask', 'same', 1.01), time('raft/new', 'undecided', 1.5, { isIncomparable: true })];
    expect(renderComparison(comparison({ measurements }), { colour: false, width: 100 })).toContain(
      '1 other time without a clear change, and 1 undecided time: --all lists them',
    );
  });

  test('several results stand side by side, as ratios to the first', () => {
    const other = comparison({ measurements: [time('actor/ask', 'same', 1.01), time('raft/new', 'slower', 5)] });
    const text = renderComparison([comparison(), other], { colour: false, width: 100 });
    expect(text).toMatch(/actor\/ask +1\.42us +3\.41us \(x2\.40\) +1\.43us \(x1\.01\)\n/);
    expect(text).toMatch(/raft\/new +1\.42us +– +7\.10us \(x5\.00\)\n/);
    expect(text).not.toContain('breaker/execute');
  });

  test('answers that became wrong come before everything else', () => {
    const reason = 'orders: correctness was valid and is violated: 3 lost writes';
    const lost = comparison({
      correctness: [
        { scenario: 'orders', base: 'valid', head: 'violated', reason: '3 lost writes' },
        { scenario: 'carts', base: 'violated', head: 'valid' },
      ],
      questions: [
        { topic: 'checked scenario', name: 'orders', answer: 'failed', exitCode: 95, summary: 'correctness violated', reason },
      ],
      exit: { code: 95, reasons: [reason] },
    });
    const text = renderComparison(lost, { colour: false, width: 100 });
    expect(text).toContain(
      `✗ correctness violated (exit code 95)\n    - ${reason}\n  carts: correctness was violated and is valid\n`,
    );
    const markdown = renderComparisonMarkdown(lost);
    expect(markdown).toContain('❌ correctness violated');
    expect(markdown).toContain(reason.replaceAll(':', '&#58;'));
  });

  test('results without anything in common say so', () => {
    const nothing = concludeComparison(comparison({ measurements: [], counts: [], allocations: [] }), []);
    const text = renderComparison(nothing, { colour: false, width: 80 });
    expect(text).toContain('times: no times in both');
    expect(text).not.toContain('deterministic count');
    expect(text).toContain('? undecided: nothing was compared (exit code 96)');
  });

  test('no text of a result steers the terminal', () => {
    const hostile = comparison({
      measurements: [time('a\u001b[2Jb\u202ec\nd\u009b1m', 'slower', 3)],
      onlyInBase: ['\u001b]0;title\u0007x'],
    });
    const text = renderComparison(hostile, { colour: false, width: 80 });
    // oxlint-disable-next-line no-control-regex -- these are what must not be there
    expect(text).not.toMatch(/[\u0000-\u0009\u000b-\u001f\u007f-\u009f\u202e]/);
    expect(text).toContain('abc d');
  });
});

describe('the markdown', () => {
  test('a summary, what changed, the rest folded', async () => {
    await expect(renderComparisonMarkdown(comparison())).toMatchFileSnapshot('../testing/comparison.md');
  });

  test('no text of a result becomes markup, a link, a mention, a reference or a column', () => {
    const name = 'a|b`c</details><img src=x onerror=1> @octocat #1 [x](http://y.z) www.evil.com **b** _i_ \\| &lt; $x$ ~s~';
    const text = renderComparisonMarkdown(
      comparison({ measurements: [time(name, 'slower', 3)], onlyInHead: [`${name}\n\n# heading`] }),
    );
    const foreign = [...text.matchAll(/<code>(.*?)<\/code>/g)].map((match) => (match[1] as string).replaceAll(/&#\d+;/g, ''));
    expect(foreign.length).toBeGreaterThan(3);
    for (const each of foreign) expect(each).not.toMatch(/[|`<>@#[\]:*_\\&$~!]|www\./);
    // The text appears nowhere else.
    expect(text.replaceAll(/<code>.*?<\/code>/g, '')).not.toMatch(/octocat|evil|heading|onerror/);
    const rows = text.split('\n').filter((line) => line.startsWith('| <code>a&#124;'));
    expect(rows.length).toBe(1);
    expect(rows[0]?.split('|')).toHaveLength(8);
    // Decoding restores the original name.
    const cell = /^\| <code>(.*?)<\/code>/.exec(rows[0] as string)?.[1] ?? '';
    expect(cell.replaceAll(/&#(\d+);/g, (__, code: string) => String.fromCodePoint(Number(code)))).toBe(name);
  });
});
