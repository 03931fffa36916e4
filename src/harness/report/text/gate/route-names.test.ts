import { expect, test } from 'vitest';
import { concludeGate } from '../../../gate/gate-verdict.ts';
import { accept, acceptCount } from '../../../gate/lists/accepted.ts';
import type { Gate } from '../../../result/documents/gate.ts';
import type { Acceptance, GateRow } from '../../../result/documents/rows.ts';
import type { Question } from '../../../result/parts/questions.ts';
import { sampleServiceGate } from '../testing/sample-gate.ts';
import { renderGate } from './gate-text.ts';
import { makeIdShortener } from './route-names.ts';

const show = (gate: Gate) => renderGate(gate, { colour: false, width: 100, path: 'gate.json' }).replaceAll(/\s+/g, ' ');
const suggested = (gate: Gate) => /"benchmark": "(.+?)"/.exec(show(gate))?.[1] ?? '';
const open = (name: string): Question => ({ topic: 'route', name, answer: 'not answered', reason: `${name} was not counted` });

test.each([
  ['shop url1: GET /cart', 'shop GET /cart'],
  ['shop users: GET /items/{id}', 'shop GET /items/{id}'],
  ['shop buyers: GET /pay', 'shop buyers: GET /pay'],
  ['shop users: GET /items/{id}/tags', 'shop users: GET /items/{id}/tags'],
])('%s is shown as %s', (name, shown) => {
  const questions = [name, 'shop users: GET /items/{id}', 'shop admins: GET /items/{id}/tags'].map(open);
  expect(makeIdShortener({ ...sampleServiceGate(), questions })(`${name} p50`)).toBe(`${shown} p50`);
});

test('the entry that the gate suggests for a slower URL has its route, and accepts no other URL', () => {
  const [slower] = sampleServiceGate().subjects as [GateRow];
  const subjects = ['/orders', '/cart'].map((path, at) => ({
    ...slower,
    id: `shop url${at + 1}: GET p50`,
    question: { topic: 'route', name: `shop url${at + 1}: GET ${path}`, figure: 'p50' },
  }));
  const gate = concludeGate({ ...sampleServiceGate(), subjects });
  expect(show(gate)).not.toMatch(/url\d/);
  const entry = { benchmark: suggested(gate), ratio: 99, reason: 'intended', commit: 'abcdef0' };
  expect(entry.benchmark).toBe('GET /orders p50');
  expect(show({ ...gate, unused: [{ ...entry, benchmark: 'store GET /orders p50' }] })).toContain('names another scenario');
  expect(subjects.map((each) => accept(each, [entry]).verdict)).toEqual(['accepted', 'slower']);
});

test('the entry that the gate suggests for a gap accepts it, and no screen has the name of the load', () => {
  const [measured, answers] = [{ ...sampleServiceGate(), subjects: [] }, [open('shop url1: GET /cart')]];
  const gate = concludeGate(measured, { answers });
  const accepted = concludeGate(measured, { answers, gaps: [{ benchmark: suggested(gate), unanswered: true, reason: 'rare' }] });
  expect([gate.exit.code, accepted.exit.code]).toEqual([96, 0]);
  expect(suggested(gate)).toBe('GET /cart');
  expect(show(accepted)).toContain('shop GET /cart: rare');
  expect(show(gate) + show(accepted)).not.toContain('url1');
});

test("the entry that the gate suggests for a worker's queries accepts them", () => {
  const [, count] = sampleServiceGate().subjects as [GateRow, GateRow];
  const subject = { ...count, id: 'shop jobs of worker statements' };
  const benchmark = suggested(concludeGate({ ...sampleServiceGate(), subjects: [subject] }));
  expect(benchmark).toBe('shop jobs of worker queries');
  expect(accept(subject, [{ benchmark, ratio: 99, reason: 'intended', commit: 'abcdef0' }]).verdict).toBe('accepted');
});

test('risen counts of benchmarks are not repeated below the verdict, and their entries accept them', () => {
  const counts = [0, 3].map((counted) => ({
    benchmark: `log/append-${counted}`,
    count: 'writes',
    base: { counted, operations: 1 },
    head: { counted: 8, operations: 2 },
    verdict: 'more' as const,
  }));
  const screen = show(concludeGate({ ...sampleServiceGate(), subjects: [], counts }));
  const entries = JSON.parse(/\[\{.*\}\]/.exec(screen)?.[0] ?? '') as Acceptance[];
  expect(entries.map(({ ratio }) => ratio)).toEqual([4, 1.34]);
  expect(counts.map((each) => acceptCount(each, entries).accepted)).toEqual(['…', '…']);
  expect(screen).toContain('2 counts rose');
  expect(screen).not.toMatch(/✗.*log\/append/);
});
