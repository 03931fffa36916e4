// Hunts a model of a system in virtual time: a function that says how likely a plan is to fail.

import { Random } from '../../../../runtime/random.ts';
import { VirtualClock } from '../../../../runtime/virtual-clock.ts';
import { processes, type Scenario } from '../../../scenario/scenario.ts';
import { validateScenario } from '../../../scenario/validate.ts';
import { choicesFor, type HuntTarget, type Wishes } from '../choices.ts';
import { createSearchSpace } from '../search-space.ts';
import { hunt, type Hunted, type HuntOptions } from '../hunt.ts';
import type { Outcome } from '../outcome.ts';
import type { SearchSpace, Plan } from '../plan.ts';

const client = () => ({ add: async () => {}, readAll: async () => [] });
export const VOTES = { kind: 'set', client } as const;

/** Three members with a leader, which nothing starts. */
export function createHuntTarget(changes: object = {}): HuntTarget {
  const written: Scenario = {
    name: 'model',
    description: 'a model',
    system: processes({ db: { count: 3, command: ['db'], role: async () => 'leader' as const } }),
    loads: { votes: { executor: 'constant-vus', vus: 16, duration: '40s', workload: VOTES } },
    ...changes,
  };
  return { written, valid: validateScenario(written, 'model', '/project/model.scenario.ts') };
}

export function searchSpaceFor(target: HuntTarget, wishes: Partial<Wishes> = {}): SearchSpace {
  const { kinds, majorities = false } = wishes;
  return createSearchSpace(target, { choices: choicesFor(target, { kinds, majorities }), majorities, asWrittenUpToMs: 60_000 });
}

export function failing(kind = 'lost'): Partial<Outcome> {
  return { findings: [{ kind, what: 'violation', reason: `something is ${kind}` }] };
}

export type Model = (plan: Plan, random: Random, number: number) => Partial<Outcome>;

/** A try takes as long as its load. By default it passes, and proves all its faults. */
export function huntModel(space: SearchSpace, model: Model, options: Partial<HuntOptions> = {}): Promise<Hunted> {
  const clock = new VirtualClock();
  const random = new Random(options.seed ?? 1).fork('the system');
  return hunt({
    scenario: 'model',
    seed: 1,
    notDrawn: [],
    space,
    budgetMs: 3_600_000,
    shrinkMs: 3_600_000,
    repeats: 5,
    clock,
    signal: new AbortController().signal,
    async play(plan, { number }) {
      clock.advance(plan.durationMs);
      const faults = plan.faults.map(({ fault: { kind, target = '' } }) => ({ kind, target, proven: true }));
      return { findings: [], doubts: [], faults, checked: 100, isBroken: false, ...model(plan, random, number) };
    },
    onTry() {},
    ...options,
  });
}
