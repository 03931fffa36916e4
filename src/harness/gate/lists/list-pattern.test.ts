import { expect, test } from 'vitest';
import { renderGate } from '../../report/text/gate/gate-text.ts';
import { sampleServiceGate } from '../../report/text/testing/sample-gate.ts';
import type { GateRow } from '../../result/documents/rows.ts';
import { concludeGate } from '../gate-verdict.ts';
import { ScenarioMetrics } from '../subjects/scenarios/scenario-metrics.ts';
import { accept } from './accepted.ts';
import { findLimit } from './count-limits.ts';
import { askRoute } from './listed-ids.ts';

const ask = (name: string) => askRoute('shop', { load: 'users', name });
const ROUTES = {
  dotted: ask('GET /.well-known/webfinger'),
  split: ask('POST /graphql Cart'),
  page: ask('GET /index.php info'),
};

function limitOf(route: keyof typeof ROUTES, entries: Record<string, string>): number {
  const thresholds = Object.entries(entries).map(([benchmark, change]) => ({ benchmark, change }));
  return findLimit(ROUTES[route], { quantity: 'statements' }, { scenario: 'shop', thresholds })(1);
}

const USUAL = limitOf('dotted', {});

test.each<[keyof typeof ROUTES, Record<string, string>, number]>([
  ['dotted', { '**/* queries': '0%' }, 1],
  ['dotted', { '** queries': '0%' }, 1],
  ['dotted', { 'GET /*/{webfinger,nodeinfo} queries': '0%' }, 1],
  ['dotted', { 'GET /* queries': '0%' }, USUAL],
  ['dotted', { '**/* queries': '900%' }, 10],
  ['split', { 'POST /graphql queries': '900%' }, USUAL],
  ['split', { 'POST /graphql Cart *': '900%' }, 10],
  ['page', { 'GET /index.php *': '900%' }, 10],
])('one query of the %s route may become, with %j, %d', (route, entries, limit) => expect(limitOf(route, entries)).toBe(limit));

test('an entry for all routes applies to the time of a dotted route', () => {
  const leastChange = (...changes: string[]) => {
    const metrics = new ScenarioMetrics(
      'shop',
      [],
      changes.map((change) => ({ benchmark: '**/* p50', change })),
    );
    metrics.expect([{ load: 'users', operation: 'GET /.env', name: 'GET /.env' }]);
    return metrics.metrics[0]?.leastChange;
  };
  expect([leastChange('1%'), leastChange('900%')]).toEqual([Math.log(1.01), Math.log(10)]);
});

test.each<[keyof typeof ROUTES, string, boolean]>([
  ['split', 'shop users: POST /graphql Cart', true],
  ['split', 'POST /graphql', false],
  ['split', 'POST /graphql Cart', true],
  ['page', 'GET /index.php', false],
])("accepted.json excuses a rise and a gap of the %s route as '%s': %s", (route, name, excuses) => {
  const question = { ...ROUTES[route], figure: 'statements' };
  const subject = { ...(sampleServiceGate().subjects[1] as GateRow), id: `${question.name} statements`, question };
  const { verdict } = accept(subject, [{ benchmark: `${name} queries`, ratio: 99, reason: 'new', commit: '0123456' }]);
  const { exit } = concludeGate(
    { ...sampleServiceGate(), subjects: [] },
    {
      answers: [{ ...question, answer: 'not answered', reason: 'rare' }],
      gaps: [{ benchmark: name, unanswered: true, reason: 'rare' }],
    },
  );
  expect([verdict, exit.code]).toEqual(excuses ? ['accepted', 0] : ['slower', 96]);
});

test('a gate that passes names the entries that match nothing', () => {
  const wrong = ['POST /graphql queries', 'POST /graphql Cart querys'];
  const thresholds = [...wrong, 'POST /graphql Cart queries', '**/* round trips to db', 'shop'].map((benchmark) => ({
    benchmark,
  }));
  const plan = { thresholds, answers: [{ ...ROUTES.split, figure: 'counts', answer: 'held' } as const] };
  const gate = concludeGate({ ...sampleServiceGate(), subjects: [] }, plan);
  expect([gate.exit.code, gate.unmatched?.map(({ benchmark }) => benchmark)]).toEqual([0, wrong]);
  expect(renderGate(gate, { colour: false, width: 200, path: 'gate.json' })).toContain(
    "matches 'POST /graphql queries' (did you mean 'POST /graphql Cart queries'?)",
  );
});
