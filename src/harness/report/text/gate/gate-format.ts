// Formats the numbers and sentences of a gate.

import { formatDuration } from '../../../../runtime/duration.ts';
import { quantileOf } from '../../../../runtime/intervals.ts';
import { medianOf } from '../../../../runtime/median.ts';
import { formatPercent, plural } from '../../../../runtime/numbers.ts';
import { sum } from '../../../../runtime/sum.ts';
import type { Gate, GatedScenario } from '../../../result/documents/gate.ts';
import {
  type ClusterCostRow,
  type GateRow,
  findRatioToAccept,
  type GateRatios,
  isJudged,
  isMeasured,
  type JudgedRow,
  type Measure,
  type MeasuredRow,
  ROW_VERDICTS,
  shownValues,
  type TimedRow,
} from '../../../result/documents/rows.ts';
import { changeText, SMALL_CHANGE } from '../comparison/change.ts';
import { judgeGateAnswers } from '../../../verdict/gate-questions.ts';
import { wordText } from '../comparison/row-words.ts';

/** Minimum confidence for an interval to be shown. An interval from fewer than four rounds would look more certain than it is. */
const MIN_CONFIDENCE = 0.85;

/** Formats a confidence interval, such as '+3.1% to +7.4%'. */
export function intervalText({ interval, confidence = 0 }: GateRatios): string {
  return interval === undefined || confidence < MIN_CONFIDENCE ? '–' : `${changeText(interval[0])} to ${changeText(interval[1])}`;
}

/** Returns the reason for a verdict, and a warning if the benchmark itself was edited. */
export function remarkText(subject: JudgedRow): string | undefined {
  const { reason, edited, verdict } = subject;
  const ofSource = edited === true && verdict !== 'same' ? 'the benchmark itself was edited' : undefined;
  const tendency = verdict === 'undecided' ? describeTendency(subject) : undefined;
  return [tendency, reason, ofSource].filter((each) => each !== undefined).join('; ') || undefined;
}

/** An undecided time looks faster if its whole interval lies below this ratio. */
const LOOKS_FASTER = 0.9;

/** Says what the rounds of an undecided row do show. */
function describeTendency(subject: JudgedRow): string | undefined {
  if (subject.suspected === true) return 'probably worse';
  if (subject.harmless !== true || !isTime(subject)) return undefined;
  return findWorstSlowdown(subject) < LOOKS_FASTER
    ? 'not slower, but too few rounds to call it faster'
    : `probably not slower by more than ${formatPercent(findMargin([subject]))}`;
}

function isTime(row: GateRow): row is TimedRow {
  return row.type === 'timed' && row.measure === 'time';
}

/** Returns the worse end of a row's interval, as a ratio that is above 1 if HEAD is slower. */
function findWorstSlowdown(subject: TimedRow): number {
  const [low, high] = shownRounds(subject).interval ?? [1, 1];
  return subject.better === 'lower' ? high : 1 / low;
}

/** Names a side of the gate, such as 'main (eb14d2c)' or 'the working tree (eb14d2c with changes)'. */
export function treeText({ ref, commit, dirty }: Gate['base']): string {
  const short = `${commit.slice(0, 7)}${dirty ? ' with changes' : ''}`;
  return ref !== undefined && commit.startsWith(ref) ? short : `${ref ?? 'the working tree'} (${short})`;
}

/** Returns the rounds that a row shows. A rerun that has refuted a slowdown replaces the first rounds. */
export function shownRounds({ first, rerun, refuted }: TimedRow): GateRatios {
  return (refuted && rerun) ?? first;
}

function bySeriousness(subjects: readonly GateRow[]): GateRow[] {
  return subjects.toSorted((a, b) => ROW_VERDICTS.indexOf(a.verdict) - ROW_VERDICTS.indexOf(b.verdict));
}

/** Counts the gate's measurements by verdict, such as ['1 slower', '12 same']. */
export function gateCounts({ subjects }: Gate): string[] {
  return [...Map.groupBy(bySeriousness(subjects), wordText)].map(([word, all]) => {
    if (word === SMALL_CHANGE) return `${plural(all.length, 'figure')} rose too little to fail the gate`;
    // '1 more queries' would read as the size of the change.
    const isCount = all.some(({ type, verdict }) => type === 'count' && word !== verdict);
    return isCount ? `${word} in ${plural(all.length, 'route')}` : `${all.length} ${word}`;
  });
}

/** The slowdown that the rounds of an undecided figure must rule out, unless its own smallest change is larger. */
const MIN_MARGIN = 0.2;

/** Returns the share by which the undecided rows that pass may be slower. No interval of theirs reaches further. */
export function findMargin(subjects: readonly GateRow[]): number {
  const margins = subjects
    .filter((row) => row.verdict === 'undecided' && row.harmless === true)
    .map((row) => {
      const share = isTime(row) ? findWorstSlowdown(row) - 1 : 0;
      return Math.max(MIN_MARGIN, Math.ceil(20 * share) / 20);
    });
  return Math.max(0, ...margins);
}

const NOT_COMPARED = {
  unaffected: 'both commits run the same images, files, settings and load; --all measures them anyway',
  'without BASE': 'only HEAD was run, because BASE does not start',
};

export function gateHeadline(gate: Gate): string {
  return judgeGateAnswers(gate, passedText(gate)).headline;
}

/** Returns the headline of a gate that passes. */
export function passedText(gate: Omit<Gate, 'exit'>): string {
  const hasAccepted = gate.subjects.some(({ verdict }) => verdict === 'accepted') || gate.counts.some(({ accepted }) => accepted);
  const except = hasAccepted ? ', except for accepted changes' : '';
  if (
    gate.scenarios?.some(({ countsOnly }) => countsOnly) === true &&
    gate.subjects.every((row) => isCounted(row) || row.type === 'growth')
  ) {
    const routes = sum(gate.scenarios, ({ countedRoutes = 0 }) => countedRoutes);
    const costs = sum(gate.scenarios, ({ countedCosts = 0 }) => countedCosts);
    const things = [
      ...(routes > 0 || costs === 0 ? [`the counts of ${plural(routes, 'route')}`] : []),
      ...(costs > 0 ? ['the costs'] : []),
    ];
    return `${things.join(' and ')} are within their limits${except}; times were not compared`;
  }
  const uncompared = new Set(gate.scenarios?.flatMap(({ notCompared }) => (notCompared ? NOT_COMPARED[notCompared] : [])));
  if (gate.subjects.length === 0 && uncompared.size > 0) return `nothing to compare: ${[...uncompared].join('; ')}`;
  const lost = gate.removed.length === 0 ? '' : `; ${plural(gate.removed.length, 'benchmark')} of BASE not compared`;
  if (gate.counts.length > 0 && gate.subjects.every(isSkipped)) return `no count rose${except}${lost}`;
  if (gate.subjects.length + gate.added.length === 0 && gate.shard !== undefined) return 'nothing to compare in this shard';
  if (gate.subjects.length === 0) return `nothing to compare: ${plural(gate.added.length, 'benchmark')} only in HEAD`;
  if (gate.subjects.every(isSkipped)) return `no ${gate.untimed ? 'timed ' : ''}benchmark is affected${lost}`;
  const hasGaps = gate.untimed !== undefined || gate.questions.some(({ answer }) => answer === 'not answered');
  const margin = Math.max(gate.minChange ?? 0, findMargin(gate.subjects));
  const bounds = [
    ...(margin > 0 ? [formatPercent(margin)] : []),
    ...(gate.minChangeMs === undefined ? [] : [`${gate.minChangeMs}ms`]),
  ];
  const bound = bounds.length > 0 ? ` by more than ${bounds.join(' and ')}` : '';
  return `nothing ${hasGaps ? 'that was judged ' : ''}got slower${bound}${except}${lost}`;
}

/** Returns the headline of a gate with a regression. */
export function regressionWords({ subjects }: Pick<Gate, 'subjects'>): string {
  const worse = subjects.filter(({ verdict }) => verdict === 'slower');
  if (worse.length === 0) return 'a count rose';
  const words = [...new Set(worse.map(wordText))];
  const ofCounts = new Set(worse.filter(isCounted).map(wordText));
  return (words.includes('slower') ? [...ofCounts, 'slower'] : words).join(', ');
}

function isCounted({ type }: GateRow): boolean {
  return type === 'count' || type === 'cost' || type === 'plan';
}

function isSkipped({ type }: GateRow): boolean {
  return type === 'skipped';
}

function listTimed({ subjects }: Gate): TimedRow[] {
  return subjects.filter((row) => row.type === 'timed');
}

const MINUTE_SECONDS = 60;

/** Advice on getting a verdict for undecided or new benchmarks, if there is any. */
export function adviceText(gate: Gate): string | undefined {
  const { subjects, added, exit, command, budgetSeconds } = gate;
  if (gate.status === 'interrupted') return undefined;
  const hasCommand = command.some((arg) => arg.startsWith('--command'));
  if (
    subjects.length + gate.counts.length === 0 &&
    gate.scenarios === undefined &&
    !hasCommand &&
    (added.length > 0 || exit.code === 96)
  )
    return "--suites head measures HEAD's benchmarks on the code of BASE.";
  // Count a command's time once, because all its figures come from the same rounds.
  const keyOf = (each: TimedRow) => (each.kind === 'command' ? each.seconds : each.experiment);
  const timed = listTimed(gate).filter((each) => (each.notRequired ?? each.overtaken) !== true);
  // The figure with the fewest rounds comes last, and stands for its experiment.
  const byRounds = timed.toSorted((a, b) => b.first.rounds.length - a.first.rounds.length);
  const open = new Map(byRounds.flatMap((each) => (each.verdict === 'undecided' ? [[keyOf(each), each]] : [])));
  if (open.size === 0 || gate.scenarios?.some(({ countsOnly }) => countsOnly) === true) return undefined;
  if (subjects.filter(isMeasured).some(({ measure, verdict }) => measure === 'failures' && verdict === 'slower'))
    return 'Fix the failures, and run the gate again to decide the rest.';
  if (subjects.filter(isJudged).some(({ overtaken }) => overtaken))
    return 'Fix or accept the regression, and run the gate again to decide the rest.';
  if (gate.scenarios !== undefined && exit.code !== 0 && exit.code !== 96) return undefined;
  const took = measuringMs(gate) / 1_000;
  const missing = [...open.values()].map(({ first, seconds, kind }) => {
    const rounds = first.rounds.length;
    // A scenario goes on until its questions are answered, so only a gate that ran out of time lacks rounds.
    if (kind === 'scenario' && took < SPENT_SHARE * budgetSeconds) return 0;
    return rounds === 0 ? seconds + USUAL_ROUNDS : (seconds / rounds) * Math.max(0, USUAL_ROUNDS - rounds);
  });
  const seconds = sum(missing);
  const hasRunOut = exit.code === 96 && took >= SPENT_SHARE * budgetSeconds;
  // Four times as many rounds halve an interval.
  if (seconds === 0) return hasRunOut ? `Try --budget ${Math.ceil((4 * budgetSeconds) / MINUTE_SECONDS)}m.` : undefined;
  // Add 20 % for the reruns that confirm slowdowns.
  const needed = Math.ceil((1.2 * (Math.max(took, budgetSeconds) + seconds)) / MINUTE_SECONDS);
  return `--budget ${needed}m gives every ${gate.scenarios === undefined ? 'benchmark' : 'figure'} the rounds that it may need.`;
}

/** Share of the budget at which rounds may end, so that a rerun has time. */
const SPENT_SHARE = 0.85;

/** Number of rounds that decide most benchmarks. */
const USUAL_ROUNDS = 30;

/** Returns the time that counts against the budget. */
function measuringMs({ startedAt, finishedAt, setUpSeconds = 0 }: Gate): number {
  return Math.max(0, Date.parse(finishedAt) - Date.parse(startedAt) - setUpSeconds * 1_000);
}

/** Names the benchmarks that are not affected. Several of one suite are counted, as in 'raft (12)'. */
export function unaffectedTexts({ subjects }: Gate): string[] {
  const ids = subjects.filter(isSkipped).map(({ id }) => id);
  const suites = Map.groupBy(ids, (id) => id.slice(0, id.indexOf('/')));
  return [...suites].flatMap(([suite, all]) => (all.length === 1 ? all : [`${suite} (${all.length})`]));
}

/** @param isBrief leaves out the explanation of rounds, which is the same for every gate */
export function methodText(gate: Gate, isBrief = false): string {
  const where = gate.pinnedTo.length === 0 ? 'on any core' : 'on one core';
  const isCountsOnly = gate.scenarios?.some(({ countsOnly }) => countsOnly) === true;
  const timed = listTimed(gate).filter(({ kind }) => !(isCountsOnly && kind === 'scenario'));
  const has = (kind: GateRow['kind']) => timed.some((each) => each.kind === kind);
  return [
    ...(gate.counting === undefined
      ? []
      : [
          `Instructions: counted by valgrind ${gate.counting.valgrind}, which ignores caches, the kernel, other threads and waiting. Three counts of each commit must agree on a change.`,
        ]),
    ...(has('microbenchmark') ? [`Benchmarks: a fresh process of each commit in every round, taking turns ${where}.`] : []),
    ...(gate.subjects.some(({ type }) => type === 'sized')
      ? ['Sized benchmarks: one round, and five if a figure seems to have changed by half.']
      : []),
    ...(has('command') ? ['Commands: run for either side in turn, and judged by the figures that they report.'] : []),
    ...(gate.scenarios?.map((each, _, all) =>
      scenarioText(each, all.length === 1 && !has('microbenchmark') && !has('command')),
    ) ?? (has('scenario') ? ['Scenarios: fresh systems of either side in turn, at the same load.'] : [])),
    ...(timed.length === 0 || isBrief
      ? []
      : ['A round measures each commit once. Most verdicts need 10 to 30 rounds, and a rerun must confirm a slowdown.']),
    ...(gate.subjects.some(isSkipped)
      ? ['Not affected: runs no code, and reads no file, that differs between the commits. --all measures those too.']
      : []),
    ...(gate.shard === undefined ? [] : [shardText(gate.shard)]),
    ...(isCountsOnly && timed.length === 0 ? [] : [describeBudget(gate)]),
    `Seed ${gate.seed}.`,
  ].join(' ');
}

function describeBudget(gate: Gate): string {
  const used = `Measuring took ${formatDuration(measuringMs(gate))} of a budget of ${formatDuration(gate.budgetSeconds * 1_000)}.`;
  if (gate.setUpSeconds === undefined) return used;
  return `${used} The ${formatDuration(gate.setUpSeconds * 1_000)} of set-up do not count against it.`;
}

const MEASURE_NAMES: Partial<Record<Measure, string>> = {
  time: 'times',
  failures: 'failures',
  cpu: 'CPU time',
  resident: 'memory',
  calls: 'queries and calls',
  traffic: 'bytes sent to dependencies',
};

function scenarioText(
  {
    name,
    turnMs,
    slicedRounds,
    restartedBecause,
    measures,
    omitted,
    countedRoutes = 0,
    countedCosts,
    countsOnly,
    notCompared,
    testRuns,
  }: GatedScenario,
  isAlone: boolean,
): string {
  const introduce = (text: string): string =>
    isAlone ? text.charAt(0).toUpperCase() + text.slice(1) : `Scenario ${name}: ${text}`;
  if (notCompared !== undefined) return `${introduce(NOT_COMPARED[notCompared])}.`;
  const counted = `single requests to ${plural(countedRoutes, 'route')} were counted`;
  if (testRuns !== undefined)
    return `${introduce(`${plural(countedRoutes, 'route')} compared in ${plural(testRuns, 'run')} of the tests`)}. Response times and single jobs are outside the scope.`;
  const ofCosts =
    countedCosts === undefined ? undefined : `${plural(countedCosts, 'cost')} were counted in short runs on fresh systems`;
  if (countsOnly === true && countedRoutes === 0 && ofCosts !== undefined) return `${introduce(ofCosts)}.`;
  const counts = [...(countedRoutes > 0 || countsOnly === true ? [counted] : []), ...(ofCosts === undefined ? [] : [ofCosts])];
  if (countsOnly === true) return `${introduce(counts.join('; '))}. A route that none of them reached is outside the scope.`;
  const how =
    turnMs === undefined
      ? `fresh systems of either side in every round, because ${restartedBecause}`
      : `both systems take turns of ${formatDuration(turnMs)} at the same load${slicedRounds === undefined ? '' : ', in short slices'}`;
  const compared = measures.flatMap((measure) => MEASURE_NAMES[measure] ?? []).join(', ') || 'nothing';
  const rest =
    omitted === undefined
      ? ''
      : ` Undecided: ${plural(omitted, 'further figure')}; give one name to requests that differ only in a value.`;
  const untimed = measures.join() === 'failures' ? ' Times and costs are not compared while so many requests fail.' : '';
  return `${introduce([...counts, how].join('; '))}. Compared: ${compared}.${untimed}${rest}`;
}

function shardText({ index, of }: NonNullable<Gate['shard']>): string {
  return `Shard ${index} of ${of}: each shard has its own chance of a false alarm, so all together have up to ${of} times that of one gate.`;
}

export function injectionText({ injected }: Gate): string | undefined {
  return injected && `HEAD was made slower on purpose: ${injected.kind}, ${Math.round(100 * injected.share)} %.`;
}

/**
 * Returns a `ratio` for accepted.json, rounded towards the worse side. The next gate measures another ratio, so the result leaves
 * room for the interval and the rerun. The interval of four rounds ends at the worst of them: one disturbed round would turn x12
 * into x39, and the entry would then accept a further regression. So that room is limited.
 */
export function suggestRatio(row: MeasuredRow): number | undefined {
  const judged = findRatioToAccept(row);
  if (judged === undefined) return undefined;
  if (row.type === 'cost') return roundRatio(judged * findSpread(row.cost.samples), 'up');
  const measured = [judged, shownValues(row).ratio || judged];
  const possible = row.type === 'timed' ? [...measured, ...(row.first.interval ?? []), row.rerun?.ratio ?? judged] : measured;
  if (row.better === 'lower') return roundRatio(Math.min(Math.max(...possible), Math.max(...measured) * MAX_ROOM), 'up');
  return roundRatio(Math.max(Math.min(...possible), Math.min(...measured) / MAX_ROOM), 'down');
}

/** A chosen factor: an undecided row may pass with the same 20 %. With too little room, the next gate fails and suggests more. */
const MAX_ROOM = 1.2;

/** Returns the factor by which the ratio of the next gate may exceed this one, from how far the samples lie from their medians. */
function findSpread({ base, head }: ClusterCostRow['cost']['samples']): number {
  const above = quantileOf(head, 0.9) / medianOf(head);
  const below = medianOf(base) / quantileOf(base, 0.1);
  return Math.min(MAX_SPREAD, Math.max(MIN_SPREAD, (above || 1) * (below || 1)));
}

const MIN_SPREAD = 1.1;
const MAX_SPREAD = 2;

/** Rounds to three significant digits. */
export function roundRatio(ratio: number, direction: 'up' | 'down'): number {
  const sign = direction === 'up' ? 1 : -1;
  const nearest = Number(ratio.toPrecision(3));
  const lastDigit = 10 ** (Math.floor(Math.log10(ratio)) - 2);
  return sign * (ratio - nearest) > 0 ? Number((nearest + sign * lastDigit).toPrecision(3)) : nearest;
}
