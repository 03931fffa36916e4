// Names the questions of a scenario, so that its plan and its result use the same names.

import type { PlannedQuestion } from '../result/parts/questions.ts';
import type { FaultWindow, ThresholdResult } from '../result/schema.ts';

export class ScenarioTopics {
  readonly #name: string;

  constructor(scenario: string) {
    this.#name = scenario;
  }

  /** Whether a question is one of this scenario. */
  includes({ name }: PlannedQuestion): boolean {
    return name === this.#name || name.startsWith(`${this.#name}: `);
  }

  /** Did the scenario run to its end, with all its members? */
  scenario(): PlannedQuestion {
    return { topic: 'scenario', name: this.#name };
  }

  validity(): PlannedQuestion {
    return { ...this.scenario(), figure: 'validity' };
  }

  /** Did the load's operations, requests and checks keep the default rules? */
  load(load: string): PlannedQuestion {
    return { topic: 'load', name: `${this.#name}: ${load}` };
  }

  threshold({ metric, threshold }: Pick<ThresholdResult, 'metric' | 'threshold'>): PlannedQuestion {
    return { topic: 'threshold', name: `${this.#name}: ${metric} ${threshold}` };
  }

  /** Did the checkers together have enough operations for a verdict? */
  correctness(): PlannedQuestion {
    return { ...this.scenario(), figure: 'correctness' };
  }

  check(name: string): PlannedQuestion {
    return { topic: 'check', name: `${this.#name}: ${name}` };
  }

  /** Did each fault have an effect? Faults of the same kind and target are numbered. */
  faults(all: readonly Pick<FaultWindow, 'kind' | 'target'>[]): PlannedQuestion[] {
    const counts = new Map<string, number>();
    return all.map(({ kind, target }) => {
      const name = `${this.#name}: ${kind} of ${target}`;
      const count = (counts.get(name) ?? 0) + 1;
      counts.set(name, count);
      return { topic: 'fault', name: count === 1 ? name : `${name} (${count})` };
    });
  }

  /** Did the survey end as planned, and did the routes that work under load work in it? */
  survey(): PlannedQuestion {
    return { topic: 'survey', name: this.#name };
  }

  recovery(): PlannedQuestion {
    return { topic: 'recovery check', name: this.#name };
  }
}
