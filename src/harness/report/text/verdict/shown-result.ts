// Describes the verdict of one scenario for dashboards, in the words of the other reports.

import { formatDuration } from '../../../../runtime/duration.ts';
import { formatCount, plural } from '../../../../runtime/numbers.ts';
import type { PushedResult, ShownResult } from '../../../observe/stack/result-metrics.ts';
import { nameOfCheck } from '../../../result/evidence.ts';
import type { FaultWindow, Run, ScenarioResult } from '../../../result/schema.ts';
import { judgeAnswers } from '../../../verdict/run-questions.ts';
import { ScenarioTopics } from '../../../verdict/scenario-topics.ts';
import type { Mark } from '../layout/block.ts';
import { operationFacts } from '../sections/faults.ts';
import { answerRun } from './exit.ts';
import { describeFailureCauses, describeWarnings } from './reason-sentences.ts';
import { targetWords } from './reasons.ts';
import { shownThresholds, observedText, thresholdMarks } from './threshold-table.ts';
import { VERDICT_MARKS } from './verdict-lines.ts';

type Judgement = ShownResult['judgements'][number] & { readonly tone: Mark['tone'] };

const MAX_FINDINGS = 5;
const TONE_ORDER: readonly Mark['tone'][] = ['bad', 'doubtful', 'good', 'faint'];

/**
 * Returns a scenario with the verdict that the run would have if it had no other part.
 * @param page path of the run's HTML page
 */
export function showResult(run: Run, scenario: ScenarioResult, page: string): PushedResult {
  const topics = new ScenarioTopics(scenario.name);
  const questions = (run.questions ?? answerRun(run, [])).filter((question) => topics.includes(question));
  const alone = { status: 'complete' as const, microbenchmarks: [], scenarios: [scenario] };
  const { code, summary, reasons } = judgeAnswers(alone, questions);
  const findings = scenario.diagnosis?.findings.slice(0, MAX_FINDINGS) ?? [];
  const shown: ShownResult = {
    exitCode: code,
    verdict: { verdict: summary, commit: nameCommit(run) },
    reasons: [
      ...reasons.map((reason) => ({ kind: 'reason' as const, reason })),
      ...[...describeFailureCauses(scenario), ...describeWarnings(scenario)].map((reason) => ({
        kind: 'warning' as const,
        reason,
      })),
    ],
    judgements: [...listThresholds(scenario), ...listCheckers(scenario), ...listNamedChecks(scenario)]
      .sort((a, b) => TONE_ORDER.indexOf(a.tone) - TONE_ORDER.indexOf(b.tone))
      .map(({ tone: _tone, ...labels }) => labels),
    findings: findings.map(({ headline: short, remedy = '' }) => ({ finding: short, remedy })),
    faults: scenario.faults.map(describeFault),
    page,
  };
  return { ...scenario, shown };
}

function nameCommit({ environment: { git } }: Run): string {
  if (git === undefined) return '';
  return `${git.commit.slice(0, 7)}${git.dirty ? ' with changes' : ''}`;
}

function listThresholds(scenario: ScenarioResult): Judgement[] {
  return shownThresholds(scenario).map((each) => {
    const { word = '', tone } = thresholdMarks(each);
    // Users' queries select by the values of this label, so it keeps 'not judged' where reports say 'undecided'.
    return {
      result: each.isUnjudged ? 'not judged' : word,
      tone,
      name: each.label,
      limit: each.threshold,
      observed: observedText(each),
    };
  });
}

function listCheckers({ checks }: ScenarioResult): Judgement[] {
  return checks.map((check) => ({
    result: check.verdict,
    tone: VERDICT_MARKS[check.verdict].mood,
    name: nameOfCheck(check),
    limit: '',
    observed: check.reason ?? plural(check.operations, 'operation'),
  }));
}

/** A named check of a flow has no verdict of its own: a threshold or a default rule judges it. */
function listNamedChecks({ ownMetrics = [] }: ScenarioResult): Judgement[] {
  return ownMetrics.flatMap((metric): Judgement[] => {
    if (metric.kind !== 'check') return [];
    const { name, passed, count } = metric;
    const row = { name: `check: ${name}`, limit: '', observed: `${formatCount(passed)} of ${formatCount(count)} passed` };
    return [passed === count ? { ...row, result: 'all passed', tone: 'good' } : { ...row, result: 'misses', tone: 'doubtful' }];
  });
}

function describeFault(fault: FaultWindow): ShownResult['faults'][number] {
  const { kind, startMs, endMs, proof } = fault;
  return {
    startMs,
    fault: `${kind} of ${targetWords(fault)}`,
    during: `${formatDuration(startMs)} to ${formatDuration(endMs)}`,
    effect: [...(proof.proven ? [] : ['not proven']), ...operationFacts(fault)].join(', '),
  };
}
