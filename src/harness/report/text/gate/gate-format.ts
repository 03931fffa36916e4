// Formats the numbers and sentences of a gate.

import { formatDuration } from '../../../../runtime/duration.ts';
import { formatPercent, plural } from '../../../../runtime/numbers.ts';
import { sum } from '../../../../runtime/sum.ts';
import { type Gate, GATE_WORDS, type GatedScenario, type GateSubject } from '../../../result/documents/gate.ts';
import { changeText, QUANTITY_WORDS, SMALL_CHANGE } from '../comparison/change.ts';

/** Minimum confidence for an interval to be shown. An interval from fewer than four rounds would look more certain than it is. */
const MIN_CONFIDENCE = 0.85;

/** Formats a confidence interval, such as '+3.1% to +7.4%'. */
export function intervalText({ interval, confidence = 0 }: GateSubject['first']): string {
  return interval === undefined || confidence < MIN_CONFIDENCE ? '–' : `${changeText(interval[0])} to ${changeText(interval[1])}`;
}

/** Returns the reason for a verdict, and a warning if the benchmark itself was edited. */
export function remarkText({ reason, edited, verdict }: GateSubject): string | undefined {
  const ofSource = edited === true && verdict !== 'same' ? 'the benchmark itself was edited' : undefined;
  return [reason, ofSource].filter((each) => each !== undefined).join('; ') || undefined;
}

/** Names a side of the gate, such as 'main (eb14d2c)' or 'the working tree (eb14d2c with changes)'. */
export function treeText({ ref, commit, dirty }: Gate['base']): string {
  const short = `${commit.slice(0, 7)}${dirty ? ' with changes' : ''}`;
  return ref !== undefined && commit.startsWith(ref) ? short : `${ref ?? 'the working tree'} (${short})`;
}

/**
 * Returns the benchmark or scenario from the id of a measured quantity (a `GateSubject`). The rest of the id names the metric.
 */
export function experimentOf({ id, kind }: Pick<GateSubject, 'id' | 'kind'>): string {
  // The names of other runners may have spaces.
  if (kind === 'command') return id.replace(/ (\S+\/(s|op)|bytes)$/, '');
  return id.split(' ', 1)[0] ?? id;
}

/** The words for 'slower' and 'faster' where a measure is no time. */
const CHANGE_WORDS: Partial<Record<GateSubject['measure'], readonly [worse: string, better: string]>> = {
  failures: ['more failures', 'fewer failures'],
  cpu: ['more CPU time', 'less CPU time'],
  calls: ['more calls', 'fewer calls'],
  traffic: ['more traffic', 'less traffic'],
};

/** Returns the verdict, worded for its measure, such as 'more memory' or 'fewer calls'. */
export function wordText({
  verdict,
  unit,
  measure,
  unaffected,
  counted,
}: Pick<GateSubject, 'verdict' | 'unit' | 'measure' | 'unaffected' | 'counted'>): string {
  if (unaffected === true) return 'not affected';
  if (counted !== undefined) {
    const words = QUANTITY_WORDS[counted.quantity];
    return verdict === 'slower' ? words.worse : verdict === 'faster' ? words.better : verdict === 'same' ? SMALL_CHANGE : verdict;
  }
  const [worse, better] = CHANGE_WORDS[measure] ?? [];
  if (worse !== undefined && better !== undefined) return verdict === 'slower' ? worse : verdict === 'faster' ? better : verdict;
  if (unit === 'instructions') return verdict === 'slower' ? 'more work' : verdict === 'faster' ? 'less work' : verdict;
  if (unit !== 'bytes' && measure !== 'allocated') return verdict;
  return verdict === 'slower' ? 'more memory' : verdict === 'faster' ? 'less memory' : verdict;
}

/** Whether the gate stopped measuring this figure because its scenario has a regression already. */
export function isOvertaken({ verdict, reason = '' }: GateSubject): boolean {
  return verdict === 'undecided' && reason.includes('by another regression');
}

function bySeriousness(subjects: readonly GateSubject[]): GateSubject[] {
  return subjects.toSorted((a, b) => GATE_WORDS.indexOf(a.verdict) - GATE_WORDS.indexOf(b.verdict));
}

/** Counts the gate's measurements by verdict, such as ['1 slower', '12 same']. */
export function gateCounts({ subjects }: Gate): string[] {
  return [...Map.groupBy(bySeriousness(subjects), wordText)].map(([word, all]) =>
    // '1 more queries' would read as the size of the change.
    all.some(({ counted, verdict }) => counted !== undefined && (verdict === 'slower' || verdict === 'faster'))
      ? `${word} in ${plural(all.length, 'route')}`
      : `${all.length} ${word}`,
  );
}

export function outcomeText(gate: Gate): string {
  if (gate.status === 'interrupted') return 'interrupted';
  if (gate.exit.code === 94) return worseText(gate);
  if (gate.exit.code === 96 && gate.unhonoured !== undefined) return 'undecided: both commits may have run the same packages';
  if (gate.exit.code === 96 && gate.subjects.length === 0) return 'nothing was compared';
  if (gate.exit.code === 96) return 'undecided: something may have got slower';
  if (gate.exit.code !== 0) return 'failed';
  const has = (word: string) => gate.subjects.some(({ verdict, fewSamples }) => verdict === word && fewSamples !== true);
  const except = has('accepted') ? ', except for accepted changes' : '';
  if (gate.scenarios?.some(({ countsOnly }) => countsOnly) === true && gate.subjects.every(({ counted }) => counted)) {
    const routes = sum(gate.scenarios, ({ countedRoutes = 0 }) => countedRoutes);
    return `the counts of ${plural(routes, 'route')} are within their limits${except}; times were not compared`;
  }
  if (gate.subjects.length + gate.added.length === 0 && gate.shard !== undefined) return 'nothing to compare in this shard';
  if (gate.subjects.length === 0) return `nothing to compare: ${plural(gate.added.length, 'benchmark')} only in HEAD`;
  const lost = gate.removed.length === 0 ? '' : `; ${plural(gate.removed.length, 'benchmark')} of BASE not compared`;
  if (gate.subjects.every(({ unaffected }) => unaffected)) return `no benchmark is affected${lost}`;
  const few = gate.subjects.filter(({ fewSamples }) => fewSamples).length;
  const unjudged = few === 0 ? '' : `; too few samples for ${plural(few, 'figure')}`;
  const margin = Math.max(gate.minChange ?? 0, has('undecided') ? 0.2 : 0);
  return `nothing got slower${margin > 0 ? ` by more than ${formatPercent(margin)}` : ''}${except}${lost}${unjudged}`;
}

function worseText({ subjects }: Gate): string {
  const worse = subjects.filter(({ verdict }) => verdict === 'slower');
  if (worse.length === 0) return 'a count rose';
  const words = [...new Set(worse.map(wordText))];
  const ofCounts = new Set(worse.filter(({ counted }) => counted).map(wordText));
  return (words.includes('slower') ? [...ofCounts, 'slower'] : words).join(', ');
}

function isTimed({ measure, unaffected, counted }: GateSubject): boolean {
  return measure !== 'instructions' && unaffected !== true && counted === undefined;
}

const MINUTE_SECONDS = 60;

/** Advice on getting a verdict for undecided or new benchmarks, if there is any. */
export function adviceText(gate: Gate): string | undefined {
  const { subjects, added, exit, command, budgetSeconds } = gate;
  const hasCommand = command.some((arg) => arg.startsWith('--command'));
  if (subjects.length === 0 && gate.scenarios === undefined && !hasCommand && (added.length > 0 || exit.code === 96))
    return "--suites head measures HEAD's benchmarks on the code of BASE.";
  // Count a command's time once, because all its figures come from the same rounds.
  const keyOf = (each: GateSubject) => (each.kind === 'command' ? each.seconds : experimentOf(each));
  const timed = subjects.filter((each) => isTimed(each) && each.fewSamples !== true && !isOvertaken(each));
  const open = new Map(timed.flatMap((each) => (each.verdict === 'undecided' ? [[keyOf(each), each]] : [])));
  if (open.size === 0 || gate.scenarios?.some(({ countsOnly }) => countsOnly) === true) return undefined;
  if (subjects.some(({ measure, verdict }) => measure === 'failures' && verdict === 'slower'))
    return 'Fix the failures, and run the gate again to decide the rest.';
  if (subjects.some(isOvertaken)) return 'Fix or accept the regression, and run the gate again to decide the rest.';
  const missing = [...open.values()].map(({ first, seconds }) => {
    const rounds = first.rounds.length;
    return rounds === 0 ? seconds + MAX_ROUNDS : (seconds / rounds) * Math.max(0, MAX_ROUNDS - rounds);
  });
  const seconds = sum(missing);
  if (seconds === 0) return 'All rounds were run. To decide the rest, make those benchmarks vary less, or use a quieter machine.';
  const took = measuringMs(gate) / 1_000;
  // Add 20 % for the reruns that confirm slowdowns.
  const needed = Math.ceil((1.2 * (Math.max(took, budgetSeconds) + seconds)) / MINUTE_SECONDS);
  return `--budget ${needed}m gives every benchmark the rounds that it may need.`;
}

/** Maximum number of rounds that the gate runs for one benchmark. */
const MAX_ROUNDS = 30;

/** Returns the time that counts against the budget. */
function measuringMs({ startedAt, finishedAt, setUpSeconds = 0 }: Gate): number {
  return Math.max(0, Date.parse(finishedAt) - Date.parse(startedAt) - setUpSeconds * 1_000);
}

/** Names the benchmarks that are not affected. Several of one suite are counted, as in 'raft (12)'. */
export function unaffectedTexts({ subjects }: Gate): string[] {
  const ids = subjects.flatMap(({ id, unaffected }) => (unaffected === true ? [id] : []));
  const suites = Map.groupBy(ids, (id) => id.slice(0, id.indexOf('/')));
  return [...suites].flatMap(([suite, all]) => (all.length === 1 ? all : [`${suite} (${all.length})`]));
}

export function methodText(gate: Gate): string {
  const setUp = gate.setUpSeconds === undefined ? '' : `, after ${formatDuration(gate.setUpSeconds * 1_000)} of set-up`;
  const where = gate.pinnedTo.length === 0 ? 'on any core' : 'on one core';
  const isCountsOnly = gate.scenarios?.some(({ countsOnly }) => countsOnly) === true;
  const timed = gate.subjects.filter((each) => isTimed(each) && !(isCountsOnly && each.kind === 'scenario'));
  const has = (kind: GateSubject['kind']) => timed.some((each) => each.kind === kind);
  return [
    ...(gate.counting === undefined
      ? []
      : [
          `Instructions: counted by valgrind ${gate.counting.valgrind}, which ignores caches, the kernel, other threads and waiting. Three counts of each commit must agree on a change.`,
        ]),
    ...(has('microbenchmark') ? [`Benchmarks: a fresh process of each commit in every round, taking turns ${where}.`] : []),
    ...(has('command') ? ['Commands: run for either side in turn, and judged by the figures that they report.'] : []),
    ...(gate.scenarios?.map(scenarioText) ??
      (has('scenario') ? ['Scenarios: fresh systems of either side in turn, at the same load.'] : [])),
    ...(timed.length === 0
      ? []
      : [
          'Judged after 10, 20 and 30 rounds; after 4 for a huge change, and from 7 on if both sides agree closely. A rerun must confirm a slowdown.',
        ]),
    ...(timed.some(({ harmless }) => harmless)
      ? [
          'An undecided figure passes if a large slowdown is ruled out with 93% confidence. The intervals are for a higher confidence, so they can reach further.',
        ]
      : []),
    ...(gate.subjects.some(({ unaffected }) => unaffected)
      ? ['Not affected: uses no file that differs between the commits. --all measures those too.']
      : []),
    ...(gate.shard === undefined ? [] : [shardText(gate.shard)]),
    isCountsOnly && timed.length === 0
      ? `Seed ${gate.seed}${setUp}.`
      : `Seed ${gate.seed}, ${formatDuration(measuringMs(gate))} of a budget of ${formatDuration(gate.budgetSeconds * 1_000)}${setUp}.`,
  ].join(' ');
}

const MEASURE_NAMES: Partial<Record<GateSubject['measure'], string>> = {
  time: 'times',
  failures: 'failures',
  cpu: 'CPU time',
  resident: 'memory',
  calls: 'statements and calls',
  traffic: 'bytes sent to dependencies',
};

function scenarioText({
  name,
  turnMs,
  slicedRounds,
  restartedBecause,
  measures,
  omitted,
  countedRoutes = 0,
  countsOnly,
}: GatedScenario): string {
  const counted = `single requests to ${plural(countedRoutes, 'route')} were counted`;
  if (countsOnly === true) return `Scenario ${name}: ${counted}.`;
  const how =
    turnMs === undefined
      ? `fresh systems of either side in every round, because ${restartedBecause}`
      : `both systems take turns of ${formatDuration(turnMs)} at the same load${slicedRounds === undefined ? '' : ', in short slices'}`;
  const compared = measures.flatMap((measure) => MEASURE_NAMES[measure] ?? []).join(', ') || 'nothing';
  const rest = omitted === undefined ? '' : ` Not judged: ${plural(omitted, 'further figure')}; give requests fewer names.`;
  const untimed = measures.join() === 'failures' ? ' Times and costs are not compared while so many requests fail.' : '';
  return `Scenario ${name}: ${countedRoutes > 0 ? `${counted}; ` : ''}${how}. Compared: ${compared}.${untimed}${rest}`;
}

function shardText({ index, of }: NonNullable<Gate['shard']>): string {
  return `Shard ${index} of ${of}: each shard has its own chance of a false alarm, so all together have up to ${of} times that of one gate.`;
}

export function injectionText({ injected }: Gate): string | undefined {
  return injected && `HEAD was made slower on purpose: ${injected.kind}, ${Math.round(100 * injected.share)} %.`;
}
