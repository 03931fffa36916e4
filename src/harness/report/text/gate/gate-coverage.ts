// Says how much a gate has judged, and how that fits its verdict.

import { EXIT } from '../../../../runtime/exit-code.ts';
import type { Gate } from '../../../result/documents/gate.ts';
import { questionKey } from '../../../result/parts/questions.ts';
import { describeCoverage, isBlocking } from '../../../verdict/questions.ts';
import { askAbout } from '../../../verdict/gate-questions.ts';
import { makeIdShortener } from './route-names.ts';

export function describeGateCoverage(gate: Gate): string {
  const all = gate.questions;
  const hasRegression = gate.exit.code === EXIT.regression;
  // The routes stand for the only scenario, unless a gap in its own figures matters to the exit code.
  const omitsScenario =
    gate.scenarios?.length === 1 &&
    all.some(({ topic }) => topic === 'route') &&
    (hasRegression || !all.some(({ topic, answer }) => topic === 'scenario' && answer === 'not answered'));
  const shown = all
    .filter(({ topic }) => topic !== 'scenario' || !omitsScenario)
    .map((each) => (each.topic === 'link' ? { ...each, topic: 'service-to-service connection' } : each));
  const failed = new Set(shown.flatMap(({ answer, name }) => (answer === 'failed' ? name : [])));
  const hasRest = shown.some((each) => isBlocking(each) && !failed.has(each.name));
  const held = new Set(shown.filter(({ answer }) => answer === 'held').map(questionKey));
  const countsUndecided = gate.subjects.some((each) => each.verdict === 'undecided' && held.has(questionKey(askAbout(each))));
  return [
    describeCoverage(shown, makeIdShortener(gate)),
    ...(hasRegression && hasRest ? ['The gate fails whatever the rest would show.'] : []),
    ...(countsUndecided ? ['An undecided row counts as judged if its rounds rule out a large slowdown.'] : []),
  ].join(' ');
}
