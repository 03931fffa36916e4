// Tests the generator, the oracle and the shrinker themselves. The oracle must notice each answer that is falsified here.

import { writeFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { drawTrial } from './model/draw-trial.ts';
import { WORDS, WORDS_FILE } from './model/names.ts';
import { findPatternWords, listProductWords } from './model/pattern-words.ts';
import { listSteps, type Trial } from './model/trial.ts';
import { findMistakes } from './oracle/mistakes.ts';
import { checkRule, RULES } from './oracle/rules.ts';
import { shrink } from './shrink.ts';
import { tally } from './tally.ts';
import { playVirtual } from './virtual/play-virtual.ts';

const query = (table: string, times = 1) => ({ kind: 'query', table, rows: 1, times }) as const;
const WRITE = { kind: 'write', table: 'receipts', column: 'receipt', form: 'transaction', conflict: 'unique-index' } as const;
const LOOP = { kind: 'loop', route: 'orders', place: 'request', step: query('lamps', 60) } as const;

function makeTrial(command: Trial['command'], ...changes: Trial['changes']): Trial {
  const routes = [
    { key: 'orders', address: 'id', work: [query('books', 25), { kind: 'compute', ms: 30 }] },
    { key: 'carts', address: 'plain', work: [query('gifts')], job: [WRITE] },
  ] as const;
  const application = {
    runtime: 'node',
    database: 'postgresql',
    load: 'flow',
    routes,
    timers: [],
    names: { gifts: 'presents' },
  } as const;
  return { seed: 1, command, application, changes };
}

const TRIALS = {
  survey: makeTrial('survey'),
  drain: makeTrial('drain'),
  loop: makeTrial('counts', LOOP),
  same: makeTrial('counts'),
};
const played = new Map();

async function play(trial: Trial) {
  if (!played.has(trial)) played.set(trial, await playVirtual(trial));
  return structuredClone(played.get(trial));
}

const findLoop = ({ run }) => run.diagnosis.findings.find(({ kind }) => kind === 'n-plus-one');

describe('the oracle', () => {
  test.for(Object.entries(TRIALS))('accepts the right answer: %s', async ([, trial]) => {
    expect(findMistakes(trial, await play(trial))).toEqual([]);
  });

  test.for<[string, Trial, (outcome) => unknown]>([
    ['false pass: counts of loop', TRIALS.loop, (outcome) => (outcome.exitCode = 0)],
    ['exit code 96: counts of loop', TRIALS.loop, (outcome) => (outcome.exitCode = 96)],
    ['false alarm: counts of nothing harmful', TRIALS.same, (outcome) => (outcome.exitCode = 94)],
    ['false pass: a service crashed', TRIALS.survey, ({ journals }) => (journals[0].hasCrashed = true)],
    ['wrong figure: count', TRIALS.survey, ({ run }) => run.survey.routes[0].figures.statements.max++],
    ['wrong figure: stored count', TRIALS.survey, ({ run }) => run.calls.routes[0].calls.max++],
    ['wrong figure: no row has the queries of the loop', TRIALS.loop, ({ gate }) => (gate.subjects[0].counted.quantity = 'rows')],
    ['wrong figure: CPU time', TRIALS.survey, ({ run }) => (run.survey.routes[0].figures.cpuMs.api = 1)],
    ['wrong figure: no row names the route', TRIALS.survey, ({ run }) => run.survey.routes.pop()],
    ['wrong figure: no finding names a long loop', TRIALS.survey, ({ run }) => (run.diagnosis.findings = [])],
    ['wrong figure: the share of a loop', TRIALS.survey, (outcome) => (findLoop(outcome).headline = '96% of its time')],
    ['wrong figure: ledger', TRIALS.drain, ({ journals }) => journals[0].stored.receipts.pop()],
    ["wrong figure: the gate's count", TRIALS.loop, ({ gate }) => gate.subjects[0].head--],
    ['wrong figure: the gate names another query', TRIALS.loop, ({ gate }) => (gate.subjects[0].causes[0].name = 'FROM books')],
    ['wrong figure: the gate blames another route', TRIALS.loop, ({ gate }) => (gate.subjects[0].id = 'POST /carts statements')],
  ])('notices a falsified answer: %s', async ([expected, trial, falsify]) => {
    const outcome = await play(trial);
    falsify(outcome);
    expect(findMistakes(trial, outcome).map(({ category, check }) => `${category}: ${check}`)).toEqual([expected]);
  });

  test.for(RULES)('notices a product that breaks the rule: $name', async (rule) => {
    const trial = makeTrial('counts', LOOP, { kind: 'new-shape', route: 'carts' });
    const count = async (exitCode: number, ofVariant: number) =>
      (await checkRule(rule, { trial, outcome: { exitCode } }, () => Promise.resolve({ exitCode: ofVariant }))).length;
    expect((await count(94, 94)) + (await count(0, 0))).toBe(0);
    expect((await count(94, 0)) + (await count(0, 94))).toBeGreaterThan(0);
  });
});

test('a play repeats exactly', async () => {
  expect((await playVirtual(TRIALS.loop)).journals).toEqual((await play(TRIALS.loop)).journals);
});

test('a trial is plain data, and its seed repeats it', () => {
  for (let seed = 1; seed <= 100; seed++) expect(JSON.parse(JSON.stringify(drawTrial(seed)))).toStrictEqual(drawTrial(seed));
});

test('a trial shrinks to the one step that matters', async () => {
  const hasLoop = ({ application }: Trial) => Promise.resolve(listSteps(application).some((step) => step.times === 8));
  const { application } = await shrink(drawTrial(3), hasLoop);
  expect([application.routes.length, listSteps(application)]).toMatchObject([1, [{ times: 8 }]]);
});

test('the tally names a mistake of no known kind', () => {
  const { lines, unexplained } = tally([
    { seed: 10, mistakes: [{ category: 'error', check: 'the play throws', detail: '' }] },
    { seed: 11, mistakes: [] },
  ]);
  expect([unexplained, lines.join('\n')]).toEqual([
    [10],
    expect.stringMatching(/1 {2}error\n +1 {2}NEW: the play throws \(10\)/),
  ]);
});

test('the words of a pattern are found without its syntax', () => {
  expect(findPatternWords(String.raw`const A = /\bjgroups|(?<name>Seed)[a-z]nodes/i; half = all / other / two;`)).toEqual([
    'jgroups',
    'seed',
    'nodes',
  ]);
});

test('names are drawn from every word of the patterns; UPDATE_WORDS=1 adds new ones', { tags: 'nightly' }, () => {
  const missing = listProductWords().filter((word) => !WORDS.includes(word));
  if (process.env['UPDATE_WORDS'] === '1') writeFileSync(WORDS_FILE, `${[...WORDS, ...missing.splice(0)].sort().join('\n')}\n`);
  expect(missing).toEqual([]);
});
