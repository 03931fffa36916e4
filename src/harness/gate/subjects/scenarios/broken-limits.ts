// Finds the thresholds that BASE keeps and HEAD breaks in every round. A limit was written for another machine, but one that BASE
// keeps on this machine is valid here too.

import type { LimitRow } from '../../../result/documents/rows.ts';
import { isAboutFailures } from '../../../result/evidence.ts';
import type { ScenarioResult } from '../../../result/schema.ts';
import { observedText } from '../../../report/text/verdict/threshold-table.ts';
import { medianOf } from '../../../../runtime/median.ts';
import { plural } from '../../../../runtime/numbers.ts';
import { makeId } from '../../lists/listed-ids.ts';
import { nameScenarioRow } from './scenario-rows.ts';

type Judged = ScenarioResult['thresholds'][number];

/**
 * If equal code keeps a limit in every second run, a round separates the sides with a chance of 1/4. So many rounds do that in one
 * gate of 250, and far more rarely with a limit that `run` can rely on.
 */
const MIN_ROUNDS = 4;

interface Course {
  readonly base: Judged[];
  readonly head: Judged[];
}

export class BrokenLimits {
  readonly #scenario: string;
  readonly #courses = new Map<string, Course>();

  constructor(scenario: string) {
    this.#scenario = scenario;
  }

  /** Records a round of whole runs. Failures have figures of their own. */
  add(base: Pick<ScenarioResult, 'thresholds'>, head: Pick<ScenarioResult, 'thresholds'>): void {
    for (const kept of base.thresholds.filter((each) => !isAboutFailures(each))) {
      const other = head.thresholds.find((each) => each.metric === kept.metric && each.threshold === kept.threshold);
      if (kept.observed === undefined || other?.observed === undefined || kept.undecided === true || other.undecided === true)
        continue;
      const name = makeId(this.#scenario, kept.metric, kept.threshold);
      const course = this.#courses.get(name) ?? { base: [], head: [] };
      this.#courses.set(name, course);
      course.base.push(kept);
      course.head.push(other);
    }
  }

  get subjects(): LimitRow[] {
    return [...this.#courses].flatMap(([name, course]) => (isBroken(course) ? toSubject(this.#scenario, name, course) : []));
  }
}

function isBroken({ base, head }: Course): boolean {
  return base.length >= MIN_ROUNDS && base.every(({ passed }) => passed) && head.every(({ passed }) => !passed);
}

function toSubject(scenario: string, name: string, course: Course): LimitRow[] {
  const [kept] = course.base;
  const [broken] = course.head;
  if (kept === undefined || broken === undefined) return [];
  const medianObserved = (all: readonly Judged[]): number => medianOf(all.flatMap(({ observed }) => observed ?? []));
  const base = Math.max(0, medianObserved(course.base));
  const head = Math.max(0, medianObserved(course.head));
  const shown = { base: observedText({ ...kept, observed: base }), head: observedText({ ...broken, observed: head }) };
  const label = { experiment: makeId(scenario), part: makeId(kept.metric), figure: kept.threshold };
  return [
    {
      type: 'limit',
      ...nameScenarioRow({ topic: 'threshold', name }, label),
      measure: 'limit',
      unit: 'per operation',
      better: head > base ? 'lower' : 'higher',
      verdict: 'slower',
      reason: `BASE kept it, and HEAD broke it, in all ${plural(course.base.length, 'round')}`,
      base,
      head,
      // A change from or to 0 has no ratio, but accepted.json needs one.
      ratio: (head || 1) / (base || 1),
      brokenLimit: { metric: label.part, threshold: kept.threshold, ...shown },
    },
  ];
}
