// Describes how often each operation, request and check failed during a fault.

import type { FaultWindow, ScenarioResult } from '../../../result/schema.ts';
import { isDisturbed, type Subject, type Tally, tally } from '../../../result/parts/subjects.ts';
import { formatCount } from '../../../../runtime/numbers.ts';
import { listInShort, showSubject } from '../verdict/subject-sentences.ts';

type Counted = Pick<ScenarioResult, 'subjects' | 'phases' | 'loads'>;

interface Cost extends Tally {
  readonly subject: Subject;
}

/**
 * Returns facts such as '`GET /orders` failed 48 of 50 times', the worst first. Empty if only one operation, request or check
 * ran.
 */
export function describeCosts(fault: FaultWindow, scenario: Counted): string[] {
  const all = findCosts(fault, scenario);
  return all.length < 2 ? [] : all.map((cost) => describeCost(cost, scenario));
}

/** Names the operations, requests and checks that failed during the fault and its recovery. Undefined if none did. */
export function describeFailedSubjects(fault: FaultWindow, scenario: Counted): string | undefined {
  const failing = findCosts(fault, scenario).filter(({ failed }) => failed > 0);
  return failing.length === 0 ? undefined : listInShort(failing.map((cost) => describeCost(cost, scenario)));
}

function describeCost({ subject, failed, tried }: Cost, scenario: Counted): string {
  return `${showSubject(subject, scenario)} failed ${formatCount(failed)} of ${formatCount(tried)} times`;
}

/**
 * Counts the failures of each operation, request and check during the fault and its recovery. A flow's iterations and steps are
 * left out if the counts of its requests already explain them.
 */
function findCosts({ startMs, endMs, windowEndMs = endMs }: FaultWindow, { subjects = [], phases }: Counted): Cost[] {
  const inWindow = phases.filter((each) => isDisturbed(each) && each.startMs < windowEndMs && each.endMs > startMs);
  const starts = new Set(inWindow.map((each) => each.startMs));
  const all = subjects
    .map((subject) => ({ subject, ...tally(subject.periods.filter((period) => starts.has(period.startMs))) }))
    .filter(({ tried }) => tried > 0);
  const isExplained = ({ subject, failed }: Cost): boolean =>
    all.some(
      (other) => other.subject.kind === 'request' && other.subject.load === subject.load && (failed === 0 || other.failed > 0),
    );
  return all
    .filter((cost) => !((cost.subject.kind === 'iteration' || cost.subject.kind === 'step') && isExplained(cost)))
    .sort((a, b) => b.failed / b.tried - a.failed / a.tried);
}
