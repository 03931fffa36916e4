// Describes the verdicts of a scenario, with evidence.

import { CHECK_FAILED, isAboutNodes, loadsWithCheck, nameOfChecks, promiseWords } from '../../../result/evidence.ts';
import { operationNoun } from '../figures/figure-row.ts';
import type { CheckedOperations, CheckResult, Failure, ScenarioResult } from '../../../result/schema.ts';
import { ABORTED } from '../../../result/parts/subjects.ts';
import { formatCount, plural } from '../../../../runtime/numbers.ts';
import { sum } from '../../../../runtime/sum.ts';
import { type Marker, type Row, type Table, textColumn } from '../layout/block.ts';
import { quoteSentence, quoteLink } from '../layout/phrase.ts';
import { shownThresholds } from './threshold-table.ts';
import { showVerdict } from '../../../result/shown-verdict.ts';

type Verdicts = Required<ScenarioResult['verdicts']>;
type Verdict = NonNullable<Verdicts[keyof Verdicts]>;
type Mood = 'good' | 'bad' | 'doubtful' | 'faint';

export interface ShownVerdict {
  readonly question: 'fast?' | 'correct?' | 'nodes?' | 'explained?' | 'changed?';
  readonly verdict: Verdict;
  readonly symbol: Marker;
  readonly mood: Mood;
  /** Reason for the verdict, or its limits. */
  readonly words: string;
}

export const VERDICT_MARKS: Record<Verdict, { readonly symbol: Marker; readonly mood: Mood }> = {
  passed: { symbol: '✓', mood: 'good' },
  failed: { symbol: '✗', mood: 'bad' },
  invalid: { symbol: '!', mood: 'bad' },
  valid: { symbol: '✓', mood: 'good' },
  violated: { symbol: '✗', mood: 'bad' },
  unknown: { symbol: '?', mood: 'doubtful' },
  complete: { symbol: '✓', mood: 'good' },
  partial: { symbol: '–', mood: 'faint' },
  unchecked: { symbol: '–', mood: 'faint' },
  same: { symbol: '✓', mood: 'good' },
  faster: { symbol: '✓', mood: 'good' },
  slower: { symbol: '✗', mood: 'bad' },
  inconclusive: { symbol: '?', mood: 'doubtful' },
  incomparable: { symbol: '?', mood: 'doubtful' },
};

/** Returns all verdicts of a scenario. `nodes?` appears only if the nodes reported events. */
export function verdictsOf(scenario: ScenarioResult): ShownVerdict[] {
  const { correct, nodes, explained, changed } = scenario.verdicts;
  return [
    showSpeed(scenario),
    { question: 'correct?', verdict: correct, ...VERDICT_MARKS[correct], words: correctWords(scenario) },
    ...(nodes === undefined
      ? []
      : [{ question: 'nodes?', verdict: nodes, ...VERDICT_MARKS[nodes], words: nodesWords(scenario) } as const]),
    {
      question: 'explained?',
      verdict: explained,
      ...VERDICT_MARKS[explained],
      words: scenario.diagnosis?.summary ?? NO_DIAGNOSIS,
    },
    { question: 'changed?', verdict: changed, ...VERDICT_MARKS[changed], words: CHANGED[changed] },
  ];
}

/** The verdicts on correctness, if the scenario checks anything. `words` include the verdict. */
export function askedVerdicts(scenario: ScenarioResult): Pick<ShownVerdict, 'symbol' | 'mood' | 'words'>[] {
  const { correct } = scenario.verdicts;
  if (correct === 'unchecked') return ownCheckWords(scenario).map((words) => ({ symbol: '·', mood: 'faint', words }));
  return [{ ...VERDICT_MARKS[correct], words: `${correct === 'valid' ? 'correct: ' : ''}${correctWords(scenario)}` }];
}

/** @param violationHref the address of the drawing to which the page links the verdict `violated` */
export function verdictTable(verdicts: readonly ShownVerdict[], violationHref?: string): Table {
  const rows = verdicts.map(({ question, verdict, symbol, mood: tone, words }): Row => {
    const text = verdict === 'violated' && violationHref !== undefined ? quoteLink(verdict, violationHref) : showVerdict(verdict);
    return { cells: [question, { text, tone, mark: { symbol, tone } }, { text: quoteSentence(words), tone: 'faint' }] };
  });
  const columns = [textColumn('question'), { ...textColumn('verdict'), minWidth: '? undecided'.length }, textColumn('reason')];
  return { kind: 'table', indent: 4, asList: 'wrap', columns, rows };
}

function showSpeed(scenario: ScenarioResult): ShownVerdict {
  const { fast } = scenario.verdicts;
  const unjudged = fast === 'passed' ? shownThresholds(scenario).filter(({ isUnjudged }) => isUnjudged).length : 0;
  if (unjudged === 0) return { question: 'fast?', verdict: fast, ...VERDICT_MARKS[fast], words: fastWords(scenario) };
  const words = [
    `${plural(unjudged, 'threshold')} undecided, for the reasons given with the exit code`,
    ...successWords(scenario),
  ].join('; ');
  return { question: 'fast?', verdict: 'unknown', ...VERDICT_MARKS.unknown, words };
}

function fastWords(scenario: ScenarioResult): string {
  const { verdicts } = scenario;
  const thresholds = shownThresholds(scenario);
  const open = thresholds.filter(({ undecided }) => undecided).length;
  const missed = thresholds.filter(({ passed }) => !passed).length - open;
  const number = thresholds.length;
  const empty = thresholds.filter(({ unsampled }) => unsampled).length;
  const held = number === 1 ? 'its threshold held' : `all ${number} thresholds held`;
  const withoutSpeed = empty === 0 ? 'no threshold is about times or rates' : 'no threshold on times or rates had any samples';
  const words = {
    passed: empty === 0 ? held : `${number - empty} of ${number} thresholds held, and ${empty} had no samples`,
    failed: number === 1 ? 'its threshold did not hold' : `${missed} of ${number} thresholds did not hold`,
    unknown: `too little evidence to decide ${open} of ${number} thresholds; their notes say what is missing`,
    unchecked: number === 0 ? unjudgedWords(scenario) : withoutSpeed,
    invalid: 'its numbers must not be used, for the reasons given under INVALID',
  };
  return [words[verdicts.fast], ...successWords(scenario)].join('; ');
}

function unjudgedWords({ status }: ScenarioResult): string {
  if (status === 'failed') return 'nothing was judged, because the run failed';
  if (status === 'interrupted') return 'nothing was judged before the run was interrupted';
  return 'no thresholds were set';
}

/** Counts the successes, such as '150 of 200 operations succeeded'. Empty without loads. */
function successWords({ loads, subjects }: ScenarioResult): string[] {
  const [ended, failed] = [sum(loads, ({ ended: each }) => each), sum(loads, ({ failed: each }) => each)];
  const { count, words } = refusalsOf(subjects);
  return loads.length === 0
    ? []
    : [`${formatCount(ended - failed - count)} of ${formatCount(ended)} ${operationNoun({ subjects })}s succeeded${words}`];
}

/** Counts the operations that ended without an error but were refused. `words` is '', or a text such as ', 12 aborted'. */
function refusalsOf(subjects: ScenarioResult['subjects'] = []): { readonly count: number; readonly words: string } {
  const all = subjects.flatMap(({ periods }) => periods.flatMap(({ refused }) => refused ?? []));
  const byWord = Map.groupBy(all, ({ code }) => (code === ABORTED ? 'aborted' : 'refused by their own condition (not failures)'));
  const parts = [...byWord].map(([word, own]) => `, ${formatCount(sum(own, ({ count }) => count))} ${word}`);
  return { count: sum(all, ({ count }) => count), words: parts.join('') };
}

function correctWords(scenario: ScenarioResult): string {
  const { checks, checked, verdicts } = scenario;
  const own = checks.filter((check) => !isAboutNodes(check));
  if (verdicts.correct === 'unchecked')
    return checked === undefined || checked.of === 0
      ? 'the scenario has no checker'
      : [
          ...ownCheckWords(scenario),
          `there is no consistency checker for these workloads: 0 of ${formatCount(checked.of)} operations checked`,
        ].join('; ');
  const decisive = own.filter(({ verdict }) => verdict === verdicts.correct);
  const names = nameOfChecks(decisive);
  const reasons = decisive.flatMap(({ reason }) => reason ?? []).join('; ');
  const evidence =
    checked === undefined || own.every(({ hook }) => hook !== undefined)
      ? []
      : [checkedWords(checked, scenario) + historyWords(scenario, checked)];
  const words = {
    valid: names,
    violated: `the system failed a check of correctness: ${names}`,
    unknown: `correctness is undecided: ${reasons || names || 'too few operations succeeded. Fix their failures, and run it again'}`,
  };
  return [words[verdicts.correct], ...decisive.flatMap(promiseWords), ...evidence].join('; ');
}

/**
 * Describes the result of a workload's `check` option, such as 'check found 3 wrong responses'. Empty if no load has that option.
 */
function ownCheckWords(scenario: ScenarioResult): string[] {
  const { failures } = scenario;
  const judged = loadsWithCheck(scenario);
  if (judged.length === 0) return [];
  const isWrong = ({ load, code }: Failure) => code === CHECK_FAILED && judged.some((each) => each.load === load);
  const wrong = sum(failures.filter(isWrong), ({ count }) => count);
  const right = sum(judged, ({ ok }) => ok);
  return [
    wrong > 0
      ? `check found ${formatCount(wrong)} wrong responses`
      : `check found nothing wrong in ${formatCount(right)} responses`,
  ];
}

/**
 * For a violation, adds the number of operations in the whole history. The violation's explanation quotes that number. It is
 * larger than the load's number of operations, because it includes the final reads.
 */
function historyWords({ checks, verdicts }: ScenarioResult, checked: CheckedOperations): string {
  const sizes = new Map<string, number>();
  for (const { workload, operations } of checks)
    if (workload !== undefined) sizes.set(workload, Math.max(sizes.get(workload) ?? 0, operations));
  const all = sum(sizes.values());
  return verdicts.correct === 'violated' && all > checked.operations
    ? `; ${formatCount(all)} with those outside the load, such as final reads`
    : '';
}

/**
 * Says how much was checked, such as '4,304 of 5,000 operations checked, 4,275 of them succeeded'. A checker
 * that is undecided, or has stopped at a violation, has not checked them all.
 */
export function checkedWords({ operations, of, succeeded }: CheckedOperations, { subjects, verdicts }: ScenarioResult): string {
  const isValid = verdicts.correct === 'valid';
  const share =
    operations === of ? `${isValid ? 'all ' : ''}${formatCount(of)}` : `${formatCount(operations)} of ${formatCount(of)}`;
  const { count, words } = refusalsOf(subjects);
  return `${share} operations ${isValid ? 'checked' : 'recorded'}, ${formatCount(succeeded - count)} of them succeeded${words}`;
}

function nodesWords({ checks, verdicts: { nodes } }: ScenarioResult): string {
  const own = checks.filter(isAboutNodes);
  const events = sum(own, ({ operations }) => operations);
  if (nodes === 'valid')
    return [`they kept Raft's invariants in ${formatCount(events)} events`, ...own.flatMap(databaseWords)].join('; ');
  const reasons = own.flatMap(({ reason }) => reason ?? []).join('; ');
  return nodes === 'violated'
    ? `they broke Raft's invariants${reasons && `: ${reasons}`}`
    : reasons || 'the nodes reported too few events to check';
}

/** Says how many of the nodes' databases were compared. Empty for a single node. */
function databaseWords({ counts: { nodes = 0, compared } }: CheckResult): string[] {
  if (compared === undefined || nodes < 2) return [];
  return [compared === 0 ? 'their databases were not compared' : `the databases of ${compared} of ${nodes} were compared`];
}

const NO_DIAGNOSIS = 'no findings were recorded';

const CHANGED: Record<Verdicts['changed'], string> = {
  unchecked: 'not compared with another commit',
  same: 'no slower and no faster than the commit it was compared with',
  faster: 'faster than the commit it was compared with',
  slower: 'slower than the commit it was compared with',
  inconclusive: 'the measurement was too noisy to tell whether the speed changed: use the gate',
  incomparable: 'the other result comes from another machine or has another file format: record both again on one machine',
};
