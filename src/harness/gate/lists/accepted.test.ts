import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { renderGateMarkdown } from '../../report/formats/gate-markdown.ts';
import { renderGate } from '../../report/text/gate/gate-text.ts';
import { type Gate, gateSchema } from '../../result/documents/gate.ts';
import type { Acceptance, GateRow, TimedRow } from '../../result/documents/rows.ts';
import { sampleRun } from '../../result/testing/sample-run.ts';
import { accept, readAccepted } from './accepted.ts';
import { concludeGate } from '../gate-verdict.ts';
import { leastChangeFor, readThresholds } from './thresholds.ts';
import { sampleRow } from '../../report/text/testing/sample-gate.ts';

let folder: string;
beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'windtunnel-accepted-'));
});
afterAll(() => rmSync(folder, { recursive: true, force: true }));

const ENTRY: Acceptance = { benchmark: 'a/b', ratio: 1.2, reason: 'checksums', commit: '0123456' };

function slower(ratio: number, interval: [number, number], { id = 'a/b', ...more }: Partial<TimedRow> = {}): TimedRow {
  const first = { rounds: [0.1], judged: 10, ratio, interval, confidence: 0.99, pSlower: 0.001, pFaster: 1 };
  return sampleRow(id, 'slower', ratio, { base: undefined, head: undefined, first, ...more });
}

describe('the file', () => {
  const read = async (text: string) => {
    const path = join(folder, 'accepted.json');
    writeFileSync(path, text);
    return readAccepted(path);
  };

  test('need not be there, and is read when it is', async () => {
    expect(await readAccepted(join(folder, 'none.json'))).toEqual([]);
    await expect(readAccepted(join(folder, 'none.json'), true)).rejects.toThrow(/no list at .*none.json/);
    expect(await read(JSON.stringify([ENTRY]))).toEqual([ENTRY]);
  });

  test.each([
    ['not JSON', '[,]', /accepted\.json is not JSON/],
    ['half a file', '[', /accepted\.json is cut off/],
    ['no list', '{}', /accepted\.json is not a valid list: the top level: /],
    [
      'without a reason',
      JSON.stringify([ENTRY, { ...ENTRY, reason: '' }]),
      /accepted\.json is not a valid list: \[1\]\.reason: /,
    ],
    ['of a ratio in words', JSON.stringify([{ ...ENTRY, ratio: '20%' }]), /accepted\.json is not a valid list: \[0\]\.ratio: /],
    ['of a branch', JSON.stringify([{ ...ENTRY, commit: 'main' }]), /\[0\]\.commit: a commit is 7 to 40 hexadecimal digits/],
    ['with a field too many', JSON.stringify([{ ...ENTRY, until: 'May' }]), /accepted\.json is not a valid list: \[0\]: .*until/],
  ])('that is %s is refused, the place named', async (_, text, message) => {
    await expect(read(text)).rejects.toThrow(message);
  });
});

describe('a slowdown is accepted', () => {
  const wordOf = (subject: GateRow, ratio = ENTRY.ratio) => accept(subject, [{ ...ENTRY, ratio }]).verdict;

  test('up to its ratio, and the acceptance is told', () => {
    expect(accept(slower(1.15, [1.1, 1.2]), [ENTRY])).toMatchObject({ verdict: 'accepted', acceptance: ENTRY });
    expect(wordOf(slower(1.15, [1.1, 1.2], { id: 'a/other' }))).toBe('slower');
    expect(wordOf(slower(1.15, [1.1, 1.2], { verdict: 'same' }))).toBe('same');
  });

  test('beyond it by what is no slowdown to the gate either, 3 %, however wide the interval is', () => {
    expect(wordOf(slower(1.22, [1.17, 1.27]))).toBe('accepted');
    expect(wordOf(slower(1.235, [1.18, 1.29]))).toBe('accepted');
    expect(wordOf(slower(1.237, [1.18, 1.29]))).toBe('slower');
    expect(wordOf(slower(1.5, [1.1, 1.9]))).toBe('slower');
  });

  test('where more is better, down to its ratio', () => {
    const rate = { better: 'higher', unit: 'per second' } as const;
    expect(wordOf(slower(0.9, [0.85, 0.95], rate), 0.88)).toBe('accepted');
    expect(wordOf(slower(0.855, [0.8, 0.91], rate), 0.88)).toBe('accepted');
    expect(wordOf(slower(0.853, [0.8, 0.91], rate), 0.88)).toBe('slower');
    expect(wordOf(slower(0.7, [0.5, 0.95], rate), 0.88)).toBe('slower');
  });
});

function gateOf(subjects: GateRow[], more: Partial<Gate> = {}, strict = false): Gate {
  const gate: Omit<Gate, 'exit'> = {
    schema: 'windtunnel-gate',
    schemaVersion: 3,
    id: '20261128T000000Z-0123456-gate',
    status: 'complete',
    startedAt: '2026-11-28T00:00:00.000Z',
    finishedAt: '2026-11-28T00:01:00.000Z',
    command: ['gate', '--base', 'main'],
    environment: sampleRun().environment,
    base: { ref: 'main', commit: '89abcdef', dirty: false },
    head: { commit: '01234567', dirty: true },
    seed: 7,
    budgetSeconds: 600,
    pinnedTo: [0, 1],
    subjects,
    counts: [],
    added: [],
    removed: [],
    broken: [],
    unused: [],
    ...more,
  };
  return concludeGate(gate, { strict });
}

describe('the exit code', () => {
  const same = slower(1, [0.99, 1.01], { verdict: 'same' });
  const unsure = slower(1.04, [0.9, 1.2], { verdict: 'undecided', reason: 'fewer than 10 rounds' });
  const harmless: GateRow = { ...unsure, harmless: true };
  const broken = (side: 'base' | 'head') => ({ broken: [{ side, file: 'bench/x.ts', error: 'bench/x.ts cannot be loaded' }] });
  const more = {
    benchmark: 'a/b',
    count: 'messages',
    base: { counted: 4, operations: 1 },
    head: { counted: 5, operations: 1 },
    verdict: 'more',
  } as const;
  test.each([
    ['0 when all are the same, or at least not much slower', gateOf([same, harmless]), 0, []],
    ['96 when something may be much slower', gateOf([same, unsure]), 96, ['a/b is undecided: fewer than 10 rounds']],
    ['94 when one is slower', gateOf([same, slower(1.15, [1.1, 1.2])]), 94, ['a/b is slower: x1.15']],
    ['0 when that is accepted', gateOf([accept(slower(1.15, [1.1, 1.2]), [ENTRY])]), 0, []],
    ['94 when a count rose', gateOf([same], { counts: [more] }), 94, ['a/b: 4 messages per operation became 5']],
    ['96 when it must be known', gateOf([same, harmless], {}, true), 96, ['a/b is undecided: fewer than 10 rounds']],
    ['105 when it was interrupted', gateOf([same], { status: 'interrupted' }), 105, ['interrupted before the end']],
    ['1 when one failed', gateOf([slower(1, [1, 1], { verdict: 'failed', reason: 'in head: x' })]), 1, ['a/b failed in head: x']],
    ['0 when a file was broken in BASE', gateOf([same], broken('base')), 0, []],
    [
      '96 when it is the same file in HEAD',
      gateOf([same], { broken: [{ side: 'base', file: 'bench/x.ts', error: 'bench/x.ts: no package', unchanged: true }] }),
      96,
      [
        'not compared, because BASE cannot run it: bench/x.ts: no package. If this change repairs it, list that file as "unanswered" in results/accepted.json.',
      ],
    ],
    ['1 when a file is broken in HEAD', gateOf([same], broken('head')), 1, ['not measured: bench/x.ts cannot be loaded']],
    ['0 when all benchmarks are new', gateOf([], { added: ['a/b'] }), 0, []],
    ['1 when there are none', gateOf([]), 1, ['HEAD has no benchmark any more']],
  ] as const)('is %s', (_, gate, code, reasons) => {
    expect(gate.exit).toEqual({ code, reasons });
    expect(gateSchema.parse(JSON.parse(JSON.stringify(gate)))).toEqual(gate);
  });
});

describe('the report', () => {
  const gate = gateOf(
    [
      slower(1, [0.99, 1.01], { id: 'a/quiet', verdict: 'same', base: 100, head: 100 }),
      slower(1.15, [1.1, 1.2], { id: 'a/<b>@x', base: 100, head: 115 }),
      accept(slower(1.15, [1.1, 1.2]), [ENTRY]),
    ],
    { added: ['a/new'], removed: ['a/old'], unused: [{ ...ENTRY, benchmark: 'a/fast' }], injected: { kind: 'work', share: 0.2 } },
  );

  test('for a terminal begins with what is slower, and says why it ends as it does', () => {
    const text = renderGate(gate, { colour: false, width: 110, path: 'results/x/gate.json' });
    expect(text).toContain('BASE  main (89abcde)\nHEAD  the working tree (0123456 with changes)\n');
    expect(text).toMatch(/a\/<b>@x +100ns +115ns +\+15\.0% +\+10\.0% to \+20\.0% +1 +slower\n.*accepted\n.*same\n/);
    expect(text).toContain('a/b: up to +20.0%, by 0123456: checksums');
    expect(text).toContain('unused acceptance  a/fast (0123456)');
    expect(text).toContain('only in HEAD  a/new\nonly in BASE  a/old');
    expect(text).toContain('HEAD was made slower on purpose: work, 20 %.');
    expect(text).toContain('✗ slower (exit code 94)\n    - a/<b>@x is slower: x1.15\n');
  });

  test('says of what was cut short that it was, wherever it is read', () => {
    const reason = 'cut short by the budget after 14 rounds of 30';
    const cut = gateOf([slower(1.04, [0.9, 1.2], { verdict: 'undecided', reason })]);
    expect(renderGate(cut, { colour: false, width: 110 })).toContain(`a/b: ${reason}`);
    const early = slower(2.5, [2.5, 2.5]);
    const afterOne = gateOf([{ ...early, first: { ...early.first, confidence: 0 } }]);
    expect(renderGate(afterOne, { colour: false, width: 110 })).toMatch(/x2\.5 +– +1 +slower/);
    expect(renderGateMarkdown(cut)).toContain(`undecided: <code>${reason}</code>`);
    expect(renderGateMarkdown(cut)).toContain('gives every benchmark the rounds that it may need');
    const harmless = renderGateMarkdown(gateOf([{ ...slower(1, [0.9, 1.1], { verdict: 'undecided', reason }), harmless: true }]));
    expect(harmless).toContain('<summary>1 undecided, probably not slower by more than 20%</summary>');
  });

  test('advises no larger budget after a regression has ended the measuring', () => {
    const reasons = ['cut short by another regression after 4 rounds', 'HEAD: checks did not hold'];
    const ended = gateOf(
      reasons.map((reason, at) => slower(1, [0.9, 1.3], { verdict: 'undecided', reason, ...(at === 0 && { overtaken: true }) })),
    );
    expect(renderGateMarkdown(ended)).toContain('Fix or accept the regression');
    expect(renderGateMarkdown(ended)).not.toContain('gives every benchmark');
  });

  test('in markdown has what changed above what is folded, and no markup of anybody else', () => {
    const markdown = renderGateMarkdown(gate);
    expect(markdown).toMatch(/^<!-- windtunnel: changed -->\n\n\*\*Windtunnel ❌ slower\*\* · .*: 100ns → 115ns \(\+15\.0%\)\n/);
    expect(markdown).not.toContain('<b>');
    expect(markdown).not.toContain('@x');
    expect(markdown.indexOf('❌ slower |')).toBeLessThan(markdown.indexOf('<details>'));
    expect(markdown).toContain('<details><summary>1 same</summary>');
    const unsure = slower(1, [0.5, 3], { verdict: 'undecided', id: 'a/unsure' });
    expect(renderGateMarkdown(gateOf([unsure, slower(1.5, [1.4, 1.6])]))).toMatch(/a\/b.*❌[^]*a\/unsure.*❔/);
    expect(markdown).toContain('accepted: <code>up to');
  });
});

test('a slowdown that was found counts more than what is undecided', () => {
  const unsure = slower(1.04, [0.9, 1.2], { verdict: 'undecided', id: 'a/unsure' });
  expect(gateOf([unsure, slower(1.15, [1.1, 1.2])]).exit.code).toBe(94);
});

test('a threshold names benchmarks by id or glob, and the first one counts', async () => {
  const path = join(folder, 'thresholds.json');
  writeFileSync(
    path,
    JSON.stringify([
      { benchmark: 'a/b', change: '10%' },
      { benchmark: 'a/*', change: '25%', reason: 'noisy' },
    ]),
  );
  const thresholds = await readThresholds(path);
  const of = (id: string) => Math.round(100 * Math.expm1(leastChangeFor(id, thresholds) ?? 0));
  expect(['a/b', 'a/c', 'b/c'].map(of)).toEqual([10, 25, 0]);
  writeFileSync(path, JSON.stringify([{ benchmark: 'a/b', change: 10 }]));
  await expect(readThresholds(path)).rejects.toThrow(/thresholds\.json is not a valid list: \[0\]\.change: /);
});
