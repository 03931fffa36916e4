// Renders a gate as JUnit XML, with a case for the whole gate and one for each row.

import { EXIT } from '../../../runtime/exit-code.ts';
import type { Gate } from '../../result/documents/gate.ts';
import { gateFindings } from '../text/blocks/gate.ts';
import { plainText } from '../text/layout/phrase.ts';
import { causePhrase, type Change, changeSentence } from '../text/comparison/change.ts';
import { describeCount } from '../text/comparison/comparison-changes.ts';
import { gateChanges, WHOLE_LOAD } from '../text/gate/gate-changes.ts';
import { renderSuites, type Suite } from './junit.ts';
import { gateHeadline } from '../text/gate/gate-format.ts';

type Case = Suite['cases'][number];

export function renderGateJunit(gate: Gate): string {
  const { id, exit, startedAt, finishedAt, base, head } = gate;
  const isFailure = exit.code === EXIT.regression || exit.code === EXIT.violated;
  const whole: Case = {
    name: 'the gate passes',
    outcome: exit.code === EXIT.passed ? 'passed' : isFailure ? 'failure' : 'error',
    lines: [gateHeadline(gate), ...gateFindings(gate).map(({ text }) => plainText(text))],
  };
  // CI services follow a case by its name, so a total keeps the name of its scenario.
  const rows = gateChanges(gate)
    .map((each) => (each.name === WHOLE_LOAD ? { ...each, name: each.row.experiment } : each))
    .map((each) => toCase(each, exit.code === EXIT.invalid && each.blocking !== undefined));
  const suite: Suite = {
    name: 'gate',
    startedAt,
    durationMs: Date.parse(finishedAt) - Date.parse(startedAt),
    properties: { run: id, base: base.commit, head: head.commit, exitCode: exit.code },
    cases: [whole, ...rows, ...gate.counts.map((each) => toCase(describeCount(each), false))],
  };
  return renderSuites([suite], gate.environment.hostname);
}

/** @param failsGate whether the gate fails because this row is undecided */
function toCase(change: Change, failsGate: boolean): Case {
  const { name, figure, direction, word, note, causes = [] } = change;
  const outcomes: Partial<Record<Change['direction'], Case['outcome']>> = {
    worse: 'failure',
    failed: 'error',
    open: failsGate ? 'error' : 'skipped',
  };
  return {
    name: `${name} ${figure}`.trim(),
    outcome: outcomes[direction] ?? 'passed',
    lines: [`${word}: ${plainText(changeSentence(change))}`, ...causes.slice(1).map(causePhrase).map(plainText), note],
  };
}
