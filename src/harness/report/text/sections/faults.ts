// The faults of a scenario, with the evidence that each took effect, and its impact on the load.

import { formatDuration } from '../../../../runtime/duration.ts';
import { formatCount, formatShare } from '../../../../runtime/numbers.ts';
import type { ScenarioResult, FaultWindow, SkippedFault } from '../../../result/schema.ts';
import { workloadKind, workloadKinds } from '../../../workloads/registry.ts';
import { describeCosts } from '../figures/fault-cost.ts';
import { type Item, type Section, section } from '../layout/block.ts';
import { phrase, quote, quoteSentence, series } from '../layout/phrase.ts';
import { targetWords, unavailableWords } from '../verdict/reasons.ts';

/** With more faults than this, the page unfolds only those whose effect was not observed. */
const MAX_UNFOLDED = 4;
const SHARED_FIGURES = 'another fault overlaps this one, so these figures show the effect of both';

export function faultSection(scenario: ScenarioResult): Section {
  const { faults, skippedFaults = [], status } = scenario;
  const items = [
    ...faults.map((fault) =>
      status === 'interrupted' && isUnjudged(fault) ? describeUnjudged(fault) : describeFault(fault, scenario),
    ),
    ...skippedFaults.map(describeSkipped),
  ];
  return section('faults', [{ kind: 'list', marker: '✓', items }]);
}

/** Whether the result was saved while the scenario ran, before the fault's effect was checked. */
function isUnjudged({ proof, windowEndMs }: FaultWindow): boolean {
  return !proof.proven && proof.observations.length === 0 && windowEndMs === undefined;
}

function describeUnjudged({ kind, target, startMs, endMs }: FaultWindow): Item {
  const name = `${kind} of ${target}, ${formatDuration(startMs)} to ${formatDuration(endMs)}`;
  return {
    marker: '?',
    tone: 'doubtful',
    text: phrase`${quote(name)}: undecided, because the run did not end. Let it run to its end`,
  };
}

function describeSkipped({ kind, target, atMs, reason }: SkippedFault): Item {
  return { marker: '–', tone: 'doubtful', text: quote(`${kind} of ${target} at ${formatDuration(atMs)} skipped: ${reason}`) };
}

function describeFault(fault: FaultWindow, scenario: ScenarioResult): Item {
  const { kind, name, startMs, endMs, proof } = fault;
  const label = name === undefined ? kind : `${name}: ${kind}`;
  const observed = proof.observations.length === 0 ? 'no observed effect' : series(proof.observations.map(quote));
  return {
    text: quote(`${label} of ${targetWords(fault)}, ${formatDuration(startMs)} to ${formatDuration(endMs)}`),
    ...(proof.proven ? { markerTone: 'good' } : { marker: '✗', tone: 'bad' }),
    isFolded: proof.proven && scenario.faults.length > MAX_UNFOLDED,
    facts: [
      proof.proven ? { label: 'proven', text: observed } : { label: 'NOT PROVEN', text: observed, tone: 'bad' },
      { label: 'recovery', text: series(recoveryTimes(fault, scenario).map(([name, value]) => `${name} ${value}`)) },
      { label: 'operations', text: series(operationFacts(fault)) },
      { label: 'each', text: series(describeCosts(fault, scenario).map(quoteSentence)) },
      { label: 'latency', text: recoveryWords(fault) ?? '' },
      { label: 'shared', text: fault.overlaps === true ? SHARED_FIGURES : '' },
    ],
  };
}

/** Counts the operations in a fault's window. Empty if they were not counted. */
export function operationFacts({ operations, errors: failed, windowEndMs, ...times }: Partial<FaultWindow>): string[] {
  if (operations === undefined || failed === undefined || windowEndMs === undefined) return [];
  const share = operations === 0 ? '' : ` (${formatShare(failed / operations)})`;
  const { unavailableMs, unavailableGapMs = 0 } = times;
  return [
    `${formatCount(operations)} due until ${formatDuration(windowEndMs)}`,
    `${formatCount(failed)} failed${share}`,
    ...(unavailableMs === undefined || (unavailableMs === 0 && failed === operations)
      ? []
      : [
          unavailableMs === 0
            ? `never longer than ${formatDuration(unavailableGapMs)} without a success`
            : `unavailable for ${unavailableWords(unavailableMs, times)}`,
        ]),
  ];
}

/** Explains whether p99 recovered after a fault. Undefined if that was not measured. */
function recoveryWords(fault: Partial<FaultWindow>): string | undefined {
  const { recoveredMs, recoveryLimitMs, notRecovered, recoveryUnknown } = fault;
  const limit = recoveryLimitMs === undefined ? '' : ` (${formatDuration(recoveryLimitMs)} or less)`;
  if (recoveredMs === 0) return `p99 within 20% of its baseline${limit} as soon as the fault ended`;
  if (recoveredMs !== undefined)
    return `p99 back within 20% of its baseline${limit} ${formatDuration(recoveredMs)} after the fault ended`;
  if (notRecovered === true) return `p99 NOT BACK within 20% of its baseline${limit}`;
  return recoveryUnknown === undefined ? undefined : `whether p99 came back is unknown: ${recoveryUnknown}`;
}

/**
 * Returns the times until a new leader and the first write, and the longest gap between writes. Leaves out the times that do not
 * apply.
 */
function recoveryTimes(
  { electionMs, firstWriteMs, longestWriteGapMs }: Partial<FaultWindow>,
  { roles, configuration }: Pick<ScenarioResult, 'roles' | 'configuration'>,
): (readonly [string, string])[] {
  const loads = Object.values((configuration['loads'] ?? {}) as Record<string, { workload?: { kind?: string } }>);
  const mayOnlyRead = loads.some(({ workload: { kind = '' } = {} }) => workloadKinds.has(kind) && workloadKind(kind).mayOnlyRead);
  const [one, many] = mayOnlyRead ? ['success', 'successes'] : ['write', 'writes'];
  return [
    ...(roles.some(({ role }) => role === 'leader') ? [['start to new leader', orNever(electionMs)] as const] : []),
    ...(longestWriteGapMs === undefined
      ? []
      : [
          [`start to first ${one}`, orNever(firstWriteMs)] as const,
          [`longest gap between ${many}`, formatDuration(longestWriteGapMs)] as const,
        ]),
  ];
}

function orNever(ms: number | undefined): string {
  return ms === undefined ? 'not seen' : formatDuration(ms);
}
