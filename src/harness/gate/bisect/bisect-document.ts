// Makes the document of a bisection from what it has found.

import type { Clock } from '../../../runtime/clock.ts';
import { EXIT } from '../../../runtime/exit-code.ts';
import { namesInShort } from '../../../runtime/numbers.ts';
import { type Bisect, BISECT_VERSION, type BisectChange, type BisectComparison } from '../../result/documents/bisect.ts';
import type { Gate } from '../../result/documents/gate.ts';
import { documentWithoutSecrets } from '../../result/storage/secrets.ts';
import { askForCommit } from '../../verdict/bisect-questions.ts';
import { judgeQuestions } from '../../verdict/questions.ts';
import { type CommitRange, listCommitsBetween, type RangeCommit } from '../trees/commit-range.ts';
import { findFactor, findFigureId } from './figure.ts';
import type { SearchResult } from './search.ts';

export type BisectFindings =
  | { readonly kind: 'unmeasured'; readonly reason: string }
  | { readonly kind: 'not worse'; readonly gate: Gate; readonly others: readonly string[]; readonly wanted: string | undefined }
  | {
      readonly kind: 'searched';
      readonly gate: Gate;
      readonly change: BisectChange;
      readonly others: readonly string[];
      readonly result: SearchResult<BisectChange>;
    };

export interface BisectSetting {
  readonly range: CommitRange;
  readonly comparisons: readonly BisectComparison[];
  readonly command: readonly string[];
  readonly seed: number;
  readonly startedWallMs: number;
  readonly clock: Clock;
  readonly signal: AbortSignal;
}

type Answer = Pick<Bisect, 'outcome' | 'commit' | 'figure' | 'ends' | 'steps' | 'ranges' | 'others' | 'reasons' | 'warnings'>;

const NO_ANSWER = { steps: [], ranges: [], others: [], reasons: [], warnings: [] };

export async function describeBisect(findings: BisectFindings, setting: BisectSetting): Promise<Bisect> {
  const { range, clock, signal } = setting;
  const answer = await describeAnswer(findings, range);
  const isInterrupted = signal.aborted && answer.outcome !== 'found';
  const questions = [askForCommit(answer)];
  const { code, reasons } = judgeQuestions(questions, { interrupted: isInterrupted ? 'a series' : undefined });
  const bisect: Bisect = {
    schema: 'windtunnel-bisect',
    schemaVersion: BISECT_VERSION,
    status: isInterrupted ? 'interrupted' : 'complete',
    startedAt: new Date(setting.startedWallMs).toISOString(),
    finishedAt: new Date(clock.wallTime()).toISOString(),
    command: [...setting.command],
    seed: setting.seed,
    good: describeCommit(range.from),
    bad: describeCommit(range.to),
    commitCount: range.commits.length,
    ...answer,
    comparisons: [...setting.comparisons],
    questions,
    exit: { code, reasons },
  };
  return documentWithoutSecrets(bisect, ['command', 'subject']);
}

async function describeAnswer(findings: BisectFindings, { root, commits }: CommitRange): Promise<Answer> {
  if (findings.kind === 'unmeasured') return { ...NO_ANSWER, outcome: 'not compared', reasons: [findings.reason] };
  const { gate } = findings;
  const common = { ...NO_ANSWER, others: [...findings.others], warnings: gate.warnings ?? [] };
  if (findings.kind === 'not worse') {
    const { wanted, others } = findings;
    if (gate.exit.code !== EXIT.passed && others.length === 0)
      return { ...common, outcome: 'not compared', reasons: gate.exit.reasons };
    return { ...common, outcome: 'not worse', ...(wanted !== undefined && { figure: wanted }), reasons: listBlindSpots(gate) };
  }
  const { change, result } = findings;
  const positionOf = (id: string): number => commits.findIndex((each) => each.id === id);
  const steps = result.steps
    .toSorted((a, b) => positionOf(a.to) - positionOf(b.to))
    .map(({ commit, from, evidence }) => ({
      ...describeCommit(commit),
      parent: from,
      isMerge: commit.parents.length > 1,
      ...describeChange(evidence),
    }));
  const ranges: Bisect['ranges'] = [];
  for (const { from, to, why, evidence } of result.ranges) {
    const remaining = await listCommitsBetween(root, from, to);
    ranges.push({ from, to, why, commits: remaining.map(describeCommit), ...describeChange(evidence) });
  }
  const outcome: Pick<Answer, 'outcome' | 'commit'> =
    result.culprit === undefined ? { outcome: 'range' } : { outcome: 'found', commit: result.culprit.commit.id };
  return { ...outcome, ...common, figure: findFigureId(change), ends: describeChange(change), steps, ranges };
}

/** Says where a slowdown may hide although the two ends look alike. */
function listBlindSpots({ subjects, added, unread = [] }: Gate): string[] {
  const undecided = subjects.filter(({ verdict }) => verdict === 'undecided').map(({ id }) => id);
  const sentences: string[] = [];
  if (undecided.length > 0)
    sentences.push(`The rounds vary too much to rule out a small slowdown of ${namesInShort(undecided)}.`);
  if (added.length > 0) sentences.push(`GOOD lacks ${namesInShort(added)}. To give it your benchmark files, add --suites head.`);
  if (unread.length > 0)
    sentences.push(
      `No benchmark reads a changed file, such as ${unread[0]}. If one runs built code, build each commit with --prepare.`,
    );
  return sentences;
}

function describeCommit({ id, subject }: RangeCommit): Bisect['good'] {
  return { commit: id, subject };
}

function describeChange(change: BisectChange): NonNullable<Bisect['ends']> {
  const factor = findFactor(change);
  return { ...(factor !== undefined && { factor }), change };
}
