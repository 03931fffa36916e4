import { stripVTControlCharacters } from 'node:util';
import { expect, test } from 'vitest';
import type { Gate } from '../../../result/documents/gate.ts';
import type { GateRow, GateRatios } from '../../../result/documents/rows.ts';
import { renderGateJunit } from '../../formats/gate-junit.ts';
import { renderGatePage } from '../../page/gate-page.ts';
import { renderGateMarkdown } from '../../formats/gate-markdown.ts';
import { renderGate } from './gate-text.ts';
import { sampleGate, sampleRow, sampleServiceGate, withQuestions } from '../testing/sample-gate.ts';

const TERMINAL = { colour: false, width: 100, path: 'results/1/gate.json' };

test('the terminal has the verdict last', async () => {
  const text = renderGate(sampleGate(), TERMINAL);
  await expect(text).toMatchFileSnapshot('../testing/gate-100.txt');
  expect(stripVTControlCharacters(renderGate(sampleGate(), { ...TERMINAL, colour: true }))).toBe(text);
});

test('Markdown has the verdict first, and folds away what did not change', async () => {
  await expect(renderGateMarkdown(sampleGate())).toMatchFileSnapshot('../testing/gate.md');
});

test('Markdown is marked as unchanged, and gives no advice, if a reviewer can ignore every subject', () => {
  const gate = sampleGate();
  const subjects = gate.subjects.filter(({ verdict, harmless }) => verdict === 'same' || harmless === true);
  const quiet = withQuestions({ ...gate, subjects, counts: [], broken: [], exit: { code: 0, reasons: [] } });
  expect(renderGateMarkdown(quiet)).toMatch(/^<!-- windtunnel: unchanged -->\n\n\*\*Windtunnel ✅ nothing got slower/);
  expect(renderGateMarkdown(quiet)).not.toContain('--budget');
  expect(renderGate(quiet, TERMINAL)).toContain('--budget');
  for (const news of [{ counts: gate.counts }, { broken: gate.broken }, { subjects: gate.subjects }, { exit: gate.exit }])
    expect(renderGateMarkdown({ ...quiet, ...news })).toMatch(/^<!-- windtunnel: changed -->\n/);
});

test('a gate that passes says how many benchmarks of BASE it could not compare', () => {
  const subjects = sampleGate().subjects.filter(({ verdict }) => verdict === 'same');
  const gate = withQuestions({
    ...sampleGate(),
    subjects,
    counts: [],
    added: ['a/new'],
    removed: ['a/old'],
    exit: { code: 0, reasons: [] },
  });
  expect(renderGate(gate, TERMINAL)).toMatch(/renamed\.json[^]*nothing got slower; 1 benchmark of BASE not compared/);
  expect(renderGate({ ...gate, removed: [] }, TERMINAL)).not.toMatch(/renamed\.json|of BASE not compared/);
});

test.each([sampleGate, sampleServiceGate])('no text of a gate becomes markup or controls the terminal', (sample) => {
  const gate = sample(' <b> @team #1 [a](http://b) `c` | \u001b[2J\n# d');
  expect(renderGate(gate, TERMINAL)).not.toContain('\u001b');
  expect(renderGatePage(gate) + renderGateJunit(gate)).not.toContain('<b> @');
  // The action that posts the comment applies the same rule.
  const outsideCode = renderGateMarkdown(gate)
    .replace(/^<!--.*-->/, '')
    .replaceAll(/<code>(?:[\p{L}\p{N} ,%()/–·→-]|(?<=\d)\.(?=\d)|&#\d+;)*<\/code>/gu, ' ')
    .replaceAll(/<\/?(?:details|summary|sub)>/g, ' ');
  expect(outsideCode).not.toMatch(/[<>@#&[\]\\`$]|:\/\/|team/);
});

test.each([
  ['pricing/vat', 'is not slower: it can be removed'],
  ['pricing/vat allocated', 'is not slower: it can be removed'],
  ['log/replay', 'has no verdict, so its entry may still be needed'],
  ['pricing/total', 'is slower than its entry allows'],
  ['log/read', 'was not measured, so its entry may still be needed'],
])('the unused acceptance of %s %s', (benchmark, advice) => {
  const unused = [{ benchmark, ratio: 2, reason: 'checks more', commit: '0123456' }];
  expect(renderGate({ ...sampleGate(), unused }, TERMINAL)).toContain(`${benchmark} (0123456) ${advice}\n`);
});

function tableOf(width: number, ...ids: string[]): string[] {
  const gate = sampleGate();
  const same = gate.subjects.find(({ verdict }) => verdict === 'same') as GateRow;
  const subjects = ids.map((id): GateRow => {
    const rate = { unit: 'per second', base: 2_858_805_000, head: 999_700, first: { ...same.first, ratio: 0.00035 } } as const;
    const [experiment, figure = ''] = id.split(/ (?=B\/s$)/);
    return { ...same, kind: 'command', id, experiment, figure, ...(figure && rate) };
  });
  const [, table = ''] = renderGate({ ...gate, subjects }, { ...TERMINAL, width }).split('\n\n');
  expect(Math.max(...table.split('\n').map(({ length }) => length))).toBeLessThanOrEqual(width);
  return table.split('\n').slice(1);
}

test('long names lose their common prefix, and rates of bytes have a unit', () => {
  const ids = ['Encode/fast/4KB', 'Encode/best/4KB', 'Encode/best/4KB B/s'].map((name) => `github.com/shop/compress/zip/${name}`);
  expect(tableOf(80, ...ids).map((line) => line.trim().split(/  +/).slice(0, 4))).toEqual([
    ['Names begin with github.com/shop/compress/zip/Encode/'],
    ['BASE', 'HEAD', 'change', 'interval'],
    ['fast/4KB', '100ns', '100ns', '+0.0%'],
    ['best/4KB', '100ns', '100ns', '+0.0%'],
    ['best/4KB', 'B/s', '2.86 GB/s', '1 MB/s'],
  ]);
});

test('a name that does not fit has a line of its own', () => {
  const long = (kind: string) => `a long name with ${kind} in the middle of its many words`;
  const lines = tableOf(72, long('json'), long('xml'), 'sum 100');
  expect(lines.slice(1).map((line) => line.trim().split(/  +/)[0])).toEqual([
    long('json'),
    '100ns',
    long('xml'),
    '100ns',
    'sum 100',
  ]);
});

test('a gate of a service names the kind of each change, what it compared, and what had too few samples', () => {
  const first = { rounds: [1], judged: 4, ratio: 3, pSlower: 0, pFaster: 1 };
  const row = (verdict, more) => sampleRow('shop', verdict, 3, { kind: 'scenario', first, ...more });
  const rare = row('undecided', { load: 'web', part: 'b', figure: 'p50', unit: 'ms', fewSamples: true });
  const gate = withQuestions({
    ...sampleGate(),
    scenarios: [{ name: 'shop', restartedBecause: 'it has faults', measures: ['time', 'calls'] }],
    subjects: [
      row('slower', { load: 'web', part: 'a', figure: 'failures', measure: 'failures', unit: 'percent', base: 0, head: 12.5 }),
      row('slower', { part: 'api', figure: 'GET /a statements', measure: 'calls', unit: 'per operation', base: 2, head: 6.333 }),
      rare,
    ],
    exit: { code: 94, reasons: [] },
  });
  const textOf = (each: Gate) => renderGate(each, { colour: false, width: 200 }).replaceAll(/\s+/g, ' ');
  expect(textOf(gate)).toMatch(/ a failures \S+ 12\.5% – – .* more failures .* queries 2 6\.3 x3\.2 .* more calls/);
  expect(textOf(gate)).toContain('in every round, because it has faults. Compared: times, queries and calls.');
  expect(textOf(gate)).toContain('✗ more failures, more calls');
  const open = withQuestions({ ...gate, subjects: [rare], counts: [], exit: { code: 96, reasons: [] } });
  expect(textOf(open)).toMatch(/✗ undecided: something may have got slower .* Judged: 0 of 1 /);
});

test('every report of a service leads with the count and its statement, and names no load', () => {
  const gate = sampleServiceGate();
  const comment = renderGateMarkdown(gate).replaceAll(/&#(\d+);/g, (_, code) => String.fromCodePoint(Number(code)));
  const page = /<main[^]*<\/main>/.exec(renderGatePage(gate))?.[0] ?? '';
  for (const report of [renderGate(gate, TERMINAL), comment.split('\n')[2] ?? '', page, renderGateJunit(gate)]) {
    expect(report.replaceAll(/<\/?code>|`/g, '')).toContain('GET /orders: 1 → 21 queries, of which 20 are SELECT * FROM items');
    expect(report).not.toContain('default');
  }
  expect(renderGateJunit(gate)).toContain('tests="6" failures="3" errors="0" skipped="2"');
});

test('the comment has each changed row and each remark once, and its figures agree with its changes', () => {
  const [shown = '', folded = ''] = renderGateMarkdown(sampleServiceGate()).split('<details>');
  const rows = [...shown.matchAll(/^[|-] <code>(.*?)<\/code>\W*(\w*)/gm)].map(([, name, figure]) => `${name} ${figure}`);
  expect(rows).toEqual(['GET /orders queries', 'GET /orders p50', 'GET /cart queries']);
  expect((shown + folded).match(/cut short/g)).toHaveLength(1);
  expect(folded).toContain('| 30.0ms | 33.9ms | +13.0% |');
});

test.each([80, 100])('a terminal of %i columns has each row of a service on one line', (width) => {
  const text = renderGate(sampleServiceGate(), { ...TERMINAL, width });
  expect(text).toMatch(/GET \/orders +queries +1 +21 +x21 .*more queries/);
  expect(text).toContain('· within its limit: `GET /cart`: 1 → 2 queries');
});

test('a gate that only counts says so, and a warning is news', () => {
  const scenarios = [{ name: 'shop', measures: [], countedRoutes: 3, countsOnly: true as const }];
  const questions = ['a', 'b', 'c'].map((name) => ({ topic: 'route', name, answer: 'held' as const }));
  const gate = { ...sampleServiceGate(), scenarios, questions, subjects: [], exit: { code: 0, reasons: [] } };
  expect(renderGateMarkdown(gate)).toMatch(
    /: unchanged[^]*the counts of 3 routes are within their limits; times were not compared/,
  );
  expect(renderGateMarkdown({ ...gate, warnings: ['a shared database'] })).toMatch(/: changed[^]*a shared database/);
});

const [SLOWER_TIME, MORE_QUERIES, SMALL_COUNT, OPEN_TIME] = sampleServiceGate().subjects;

function serviceScreen(fields: Partial<Gate>): string {
  return renderGate({ ...withQuestions({ ...sampleServiceGate(), ...fields }), ...fields }, TERMINAL).replaceAll(/\s+/g, ' ');
}

test.for([
  ['lower', 1.608, 173.1, 1.74],
  ['higher', 0.6, 55.59, 0.555],
] as const)('where %s is better, the suggested entry covers the change that the row shows', ([better, ratio, head, listed]) => {
  const first: GateRatios = { ...SLOWER_TIME.first, ratio, interval: [ratio, ratio] };
  const subjects = [{ ...SLOWER_TIME, better, base: 100, head, first, rerun: first }];
  expect(serviceScreen({ subjects })).toContain(`"ratio": ${listed},`);
});

test.for([
  ['a narrow interval', 'lower', 12.27, [12, 13], 12.5, 13],
  ['one disturbed round', 'lower', 12.27, [11, 39.1], 12.5, 14.8],
  ['a disturbed rerun', 'lower', 12.27, [12, 13], 30, 14.8],
  ['one disturbed round of a throughput', 'higher', 0.5, [0.1, 0.52], 0.5, 0.416],
] as const)('with %s, the suggested entry leaves at most 20 percent for noise', ([, better, ratio, interval, again, listed]) => {
  const first: GateRatios = { ...SLOWER_TIME.first, ratio, interval: [...interval] };
  const subjects = [{ ...SLOWER_TIME, better, base: 100, head: 100 * ratio, first, rerun: { ...first, ratio: again } }];
  expect(serviceScreen({ subjects })).toContain(`"ratio": ${listed},`);
});

test.for([
  [0.5, 0.6, 'not slower, but too few rounds to call it faster'],
  [0.9, 1.1, 'probably not slower by more than 20%'],
] as const)('an undecided time between x%d and x%d is explained, and gets a budget', ([low, high, words]) => {
  const first: GateRatios = { ...OPEN_TIME.first, interval: [low, high] };
  const screen = serviceScreen({
    subjects: [{ ...OPEN_TIME, first, harmless: true }],
    budgetSeconds: 1,
    exit: { code: 0, reasons: [] },
  });
  expect(screen).toContain(`GET /cart p50: ${words}; cut short`);
  expect(screen).toMatch(/--budget \d+m .* An undecided row counts as judged/);
  expect(screen).not.toMatch(/93%|question/);
});

test('a count that fell reads as fewer, and is not among the causes of a failure', () => {
  const [above, below] = serviceScreen({ subjects: [MORE_QUERIES, { ...SMALL_COUNT, base: 3 }] }).split('✗');
  expect(above).toMatch(/fewer queries: `GET \/cart`: 3 → 2 queries.* fewer queries in 1 route/);
  expect(below).not.toContain('/cart');
});

test('the verdict has a query once, explains its digest, and says how to find its line', () => {
  const name = `SELECT ${'a_column, '.repeat(30)}id FROM items`;
  const subjects = [SLOWER_TIME, MORE_QUERIES].map((each) => ({
    ...each,
    causes: each.causes.map((cause) => ({ ...cause, name })),
  }));
  const screen = serviceScreen({ subjects });
  expect(screen.match(/FROM items/g)).toHaveLength(1);
  expect(screen).toMatch(/items (#\w{8}).* the query named above takes 2\.8.* windtunnel run.* \1 /);
});

test('the only scenario is not shown like a service, and a failure explains what was not judged', () => {
  const subjects = [MORE_QUERIES, { ...OPEN_TIME, id: 'shop p50', load: undefined, part: undefined }];
  const questions: Gate['questions'] = [
    { topic: 'route', name: 'a', answer: 'failed', exitCode: 94, summary: 'slower', reason: '' },
    { topic: 'route', name: 'b', answer: 'not answered', reason: '' },
    { topic: 'scenario', name: 'shop', answer: 'not answered', reason: '' },
    { topic: 'link', name: 'db', answer: 'held' },
  ];
  const screen = serviceScreen({ subjects, questions });
  expect(screen).toContain('whole load p50');
  expect(screen).not.toMatch(/scenario/i);
  expect(screen).toContain(
    'Judged: 1 of 2 routes, 1 of 1 service-to-service connection. The gate fails whatever the rest would show.',
  );
  expect(renderGateJunit({ ...sampleServiceGate(), subjects })).toContain('name="shop p50"');
});

test('a query that fails its route is not also listed among the changes that pass', () => {
  const counted = { ...MORE_QUERIES?.counted, quantity: 'rows' };
  const rows = {
    ...MORE_QUERIES,
    id: MORE_QUERIES?.id.replace('statements', 'rows'),
    figure: 'rows',
    verdict: 'same',
    counted,
  } as GateRow;
  expect(serviceScreen({ subjects: [rows] })).toContain('do not fail the gate');
  expect(serviceScreen({ subjects: [MORE_QUERIES, rows] })).not.toContain('do not fail the gate');
});
