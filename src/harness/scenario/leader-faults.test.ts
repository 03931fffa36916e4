// A fault that needs a leader is refused before the start if the run cannot know that leader.

import { expect, test } from 'vitest';
import { ScenarioError } from '../options/options.ts';
import { processes } from './scenario.ts';
import { validateScenario } from './validate.ts';

const timed = { at: '2s', duration: '1s' };
const plain = { count: 3, command: ['db'] };
const led = { ...plain, role: async () => 'leader' as const };
const isolate = { kind: 'partition', shape: 'isolate-leader' };
const optional = { ...isolate, ...timed, optional: true };
const halves = { kind: 'partition', shape: 'halves' };

function findProblems(options: object, system = processes({ db: plain })): readonly string[] {
  const loads = { a: { executor: 'constant-vus', workload: { kind: 'http', url: '/' }, vus: 1, duration: '30s' } };
  try {
    validateScenario({ name: 'aimed', description: 'For a test.', warmup: '1s', system, loads, ...options }, 'aimed');
    return [];
  } catch (error) {
    if (error instanceof ScenarioError) return error.problems;
    throw error;
  }
}

const NAMES_ROLE = [
  expect.stringMatching(/which member leads db.*a function `role`, such as role: async .*'leader' : 'follower'/),
];

test.each([
  { kind: 'crash', target: 'leader' },
  { kind: 'pause', target: 'follower' },
  { kind: 'latency', between: ['load', 'leader'], delay: '1ms' },
  { kind: 'partition', between: ['leader', 'all'] },
  { kind: 'partition', shape: 'one-way' },
  { kind: 'partition', shape: 'one-way', direction: 'incoming' },
  { kind: 'partition', shape: 'majority' },
  { kind: 'partition', shape: 'minority' },
  isolate,
])('%j needs the function role', (fault) => {
  const faults = [{ ...fault, ...timed }];
  expect(findProblems({ faults })).toEqual(NAMES_ROLE);
  expect(findProblems({ faults }, processes({ db: led }))).toEqual([]);
});

test.each([
  { faults: [optional] },
  {
    faults: [
      { ...isolate, ...timed },
      { ...halves, ...timed, at: '9s' },
    ],
  },
  { faults: [{ ...halves, ...timed }], nemesis: { mix: [isolate], every: '3s', lasts: '1s' } },
])('%j would make every run INVALID', (options) => {
  expect(findProblems(options)).toEqual(NAMES_ROLE);
});

test("another service's role does not help", () => {
  const faults = [{ ...isolate, service: 'db', ...timed }];
  expect(findProblems({ faults }, processes({ db: plain, cache: led }))).toEqual(NAMES_ROLE);
});

test.each([
  { faults: [optional, { ...halves, ...timed, at: '9s' }] },
  { faults: [optional], nemesis: { mix: [halves], every: '3s', lasts: '1s' } },
  { faults: [{ kind: 'crash', target: 'majority', ...timed }] },
  { nemesis: { mix: [isolate, halves], every: '3s', lasts: '1s' } },
])('%j can pass without a leader, and is accepted', (options) => {
  expect(findProblems(options)).toEqual([]);
});

test.each([
  [{ shape: 'halves' }, "faults[0].direction has no meaning for the shape 'halves'"],
  [{ between: ['db-1', 'db-2'], shape: 'one-way' }, 'faults[0].shape cannot be combined with `between`'],
  [{}, "faults[0].direction requires shape: 'one-way'"],
])('a direction with %j is refused', (options, message) => {
  const faults = [{ kind: 'partition', direction: 'incoming', ...options, ...timed }];
  expect(findProblems({ faults })).toEqual([expect.stringContaining(message)]);
});
