// Explains in a few sentences what happened to a scenario, and why.

import { formatDuration } from '../../../../runtime/duration.ts';
import { isUnexplained, loadsWithoutSuccess, tailPaths } from '../../../result/evidence.ts';
import type { CriticalPath, FaultWindow, Headline, ScenarioResult } from '../../../result/schema.ts';
import { neverSyncedWords } from '../causes/disks.ts';
import { describeTimeSpent } from '../causes/time-spent.ts';
import { type FailureRow, failureRows } from '../figures/failures.ts';
import { describeFailedSubjects } from '../figures/fault-cost.ts';
import { operationNoun } from '../figures/figure-row.ts';
import { FEW_MARK, percentileText, phaseWords } from '../figures/headline.ts';
import { formatCount, formatShare, namesInShort, formatLatency } from '../../../../runtime/numbers.ts';
import { labelLoad } from '../load-labels.ts';
import { kneeWords } from '../figures/knee.ts';
import { isMerelyMaximum } from '../../../result/parts/latency.ts';

/**
 * Returns at most one sentence on each of these topics: faults, fsyncs, an outage, failures, and speed. The sentence on speed
 * describes the slow requests, or the knee (the highest sustained rate) of a rising load.
 * @param leftOut topics that the caller does not show
 */
export function reasonsOf(
  scenario: ScenarioResult,
  leftOut: readonly ('failures' | 'knee' | 'unexplained slowness')[] = [],
): string[] {
  const { saturation, diagnosis } = scenario;
  const isExplained = diagnosis?.findings.some(({ link, minor }) => minor === undefined && link.to === 'calls') === true;
  const needsCause = isExplained || leftOut.includes('unexplained slowness');
  return [
    faultWords(scenario),
    neverSyncedWords(scenario),
    outageWords(scenario),
    leftOut.includes('failures') ? undefined : failureWords(scenario),
    saturation === undefined ? slownessWords(scenario, needsCause) : undefined,
    saturation === undefined || leftOut.includes('knee') ? undefined : `knee: ${kneeWords(saturation)}`,
  ].filter((sentence) => sentence !== undefined);
}

/** Like `reasonsOf`, for the screen. Leaves out failures and the knee, which it shows anyway, and unexplained slowness. */
export function briefReasonsOf(scenario: ScenarioResult): string[] {
  return reasonsOf(scenario, ['failures', 'knee', 'unexplained slowness']);
}

/**
 * Lists the doubts about whether the faults took effect, such as that a fault's target may have had no load. Each is listed once.
 */
export function faultDoubts({ faults }: ScenarioResult): string[] {
  return [...new Set(faults.flatMap(({ kind, proof }) => (proof.doubt === undefined ? [] : `${kind}: ${proof.doubt}`)))];
}

const NO_CAUSE = 'cause unknown, because the system sends no spans';

/** Names the target of a fault and the members that it hit, such as 'leader (n2)'. */
export function targetWords({ target, nodes }: Pick<FaultWindow, 'target' | 'nodes'>): string {
  const hit = nodes.length === 0 || nodes.join(' and ') === target ? '' : ` (${namesInShort(nodes)})`;
  return target === 'isolate-leader' ? `the leader${hit} from the others` : `${target}${hit}`;
}

/** Formats the longest time without a success, and the sum if there were several such times. */
export function unavailableWords(unavailableMs: number, { longestOutageMs }: Partial<FaultWindow>): string {
  const total = formatDuration(unavailableMs);
  if (longestOutageMs === undefined) return `${total} in all`;
  const longest = formatDuration(longestOutageMs);
  return longest === total ? total : `${longest} at a time (${total} in all)`;
}

/** Describes the fault that caused the longest outage, or else the most errors. */
function faultWords(scenario: ScenarioResult): string | undefined {
  const { faults } = scenario;
  const [worst] = faults.toSorted((a, b) => (b.unavailableMs ?? 0) - (a.unavailableMs ?? 0) || (b.errors ?? 0) - (a.errors ?? 0));
  if (worst?.unavailableMs === undefined) return undefined;
  const { kind, startMs, endMs, unavailableMs, electionMs } = worst;
  const what = `${kind} of ${targetWords(worst)} at ${formatDuration(startMs)}, for ${formatDuration(endMs - startMs)}`;
  const effect =
    unavailableMs === 0
      ? withoutOutageWords(worst, scenario)
      : `no request succeeded for ${unavailableWords(unavailableMs, worst)}`;
  const leader = electionMs === undefined ? '' : `, new leader after ${formatDuration(electionMs)}`;
  const doubt = worst.proof.doubtKind === 'unseen-load' ? ', perhaps all on other pods' : '';
  return `${faults.length === 1 ? '' : `the worst of ${faults.length} faults, `}${what}: ${effect}${doubt}${leader}`;
}

/**
 * Describes a fault that caused no outage. Requests may still have failed, because idle time and short gaps do not
 * count as an outage.
 */
function withoutOutageWords(fault: FaultWindow, scenario: ScenarioResult): string {
  const { operations, errors = 0 } = fault;
  if (operations === 0) return 'no request was due';
  if (errors === operations) return 'no request succeeded';
  return (
    describeFailedSubjects(fault, scenario) ??
    (errors > 0 ? `${formatCount(errors)} requests failed` : 'requests kept succeeding')
  );
}

/** Describes a system that stopped serving, and did not come back. */
function outageWords({ timeline }: ScenarioResult): string | undefined {
  const lastServed = timeline.findLastIndex(({ ok }) => ok > 0);
  // An outage needs two seconds with started operations and no success, because the last second may be very short.
  const [first, second] = timeline.slice(lastServed + 1).filter(({ started }) => started > 0);
  if (lastServed < 0 || first === undefined || second === undefined) return undefined;
  return `no operation succeeded from ${formatDuration(first.atMs)} to the end of the run`;
}

/**
 * Describes the failures. Undefined if a load had no success at all, because the reasons for the exit code then describe them.
 */
function failureWords(scenario: ScenarioResult): string | undefined {
  const { headline, faults } = scenario;
  const all = headline.filter(({ load }) => load === undefined);
  const [worst] = all.toSorted((a, b) => b.failed - a.failed);
  if (worst === undefined || worst.failed === 0 || loadsWithoutSuccess(scenario).length > 0) return undefined;
  const inPhase = ({ phases }: FailureRow) =>
    (phases.get(worst.phase) ?? 0) + (worst.phase === 'baseline' ? (phases.get('warmup') ?? 0) : 0);
  const [most] = failureRows(scenario).toSorted((a, b) => inPhase(b) - inPhase(a));
  const why =
    most === undefined ? '' : `; the most frequent error was ${most.code}${most.sample === undefined ? '' : `: ${most.sample}`}`;
  const share = formatShare(worst.failed / worst.ended);
  return `${formatCount(worst.failed)} ${operationNoun(scenario)}s (${share}) failed${phaseWords(worst.phase, faults.length)}${why}`;
}

/** Explains where the slowest requests spent their time. Prefers the requests that ran during a fault. */
function slownessWords(scenario: ScenarioResult, needsCause: boolean): string | undefined {
  const { traces, headline, faults } = scenario;
  if (traces === undefined) return undefined;
  const paths = tailPaths(traces);
  const met = paths.filter(({ phase }) => phase === 'fault');
  const [slowest] = (met.length > 0 ? met : paths).toSorted((a, b) => b.responseMs - a.responseMs);
  if (slowest === undefined) return undefined;
  const { load, phase } = slowest;
  // If a finding gives the cause, for example from the members' resource use, do not say that the cause is unknown.
  const isFound = scenario.diagnosis?.findings.some(
    (each) => each.load === load && each.phase === phase && each.share !== undefined,
  );
  if ((needsCause || isFound === true) && isUnexplained(slowest)) return undefined;
  const hasLoads = headline.some((entry) => entry.load !== undefined);
  const entryOf = (of: Headline['phase']) =>
    headline.find((entry) => entry.phase === of && entry.load === (hasLoads ? load : undefined));
  const isP99 = slowest.bucket === 'p99';
  const of = hasLoads ? ` of the load '${labelLoad(load, scenario)}'` : '';
  const [own, before] = [entryOf(phase), phase === 'fault' ? entryOf('baseline') : undefined];
  const took = isP99 && own !== undefined ? p99Words(own) : formatDuration(slowest.responseMs);
  const compared = isP99 && before?.p99 !== undefined ? ` (${p99Words(before)} before)` : '';
  const [p99, slow] = operationNoun(scenario) === 'iteration' ? ['p99 of iterations', 'iterations'] : ['p99', 'requests'];
  const what = isP99 ? `${p99}${of} was ${took}` : `the slowest ${slow}${of} took about ${took}`;
  return `${what}${phaseWords(phase, faults.length)}${compared}: ${whereItWent(slowest)}`;
}

/** A sentence has no legend, so it says 'about' where a table has a mark. */
function p99Words(entry: Headline): string {
  if (isMerelyMaximum(entry.timed ?? 0, 'p99')) return `at most ${formatLatency(entry.max)}`;
  const text = percentileText(entry, 'p99');
  return text.endsWith(FEW_MARK) ? `about ${text.replace(FEW_MARK, '')}` : text;
}

function whereItWent(path: CriticalPath): string {
  return isUnexplained(path) ? NO_CAUSE : describeTimeSpent(path.shares);
}
