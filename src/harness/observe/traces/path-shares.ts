// Breaks response time down into parts, such as statements and calls. The breakdown is averaged over the requests near each
// percentile, and over the requests that failed with the same error code.

import { sum } from '../../../runtime/sum.ts';
import { inOrder, isKnownPart } from '../../result/path-parts.ts';
import { type CriticalPath, type FailedPath, PATH_BUCKETS, type PathPart, type PathShare, PHASES } from '../../result/schema.ts';
import type { AssembledTrace } from './assembly.ts';
import { type Awaited, awaitedSpans } from './awaited-spans.ts';
import { responseSteps } from './critical-path.ts';
import { exceptionsOf } from './exceptions.ts';
import { LINK_SCOPE, type ReceivedSpan } from './received-span.ts';
import type { ChosenTrace } from './selection.ts';
import { isForeignServer, labelOf } from './self-time.ts';
import { hasFailed, isForeign, type PartLabel } from './span-names.ts';

export interface PathOfTrace extends Pick<ChosenTrace, 'load' | 'phase' | 'keptFor' | 'responseMs' | 'code'> {
  readonly trace: AssembledTrace;
}

/** The time and calls of one part of the breakdown in one request. */
interface Tally {
  readonly label: PartLabel;
  share: number;
  calls: number;
  failedCalls: number;
  /** Duration of all calls together. */
  callsMs: number;
}

type Tallies = ReadonlyMap<PathPart, Tally>;
type Tallied = PathOfTrace & { readonly tallies: Tallies };

/** Number of the system's own parts that are listed separately. The others are combined. */
const MAX_OWN_PARTS = 16;

/** Returns an entry for each load, phase and bucket with a complete trace, in that order. */
export function pathShares(all: readonly PathOfTrace[]): CriticalPath[] {
  return byLoadAndPhase(all.filter(({ trace }) => trace.missing.length === 0)).flatMap(({ load, phase, own }) =>
    PATH_BUCKETS.flatMap((bucket) => {
      const near = own.filter(({ keptFor }) => keptFor.includes(bucket));
      return near.length === 0 ? [] : [{ load, phase, bucket, ...meanOf(near) }];
    }),
  );
}

/**
 * Returns an entry for each load, phase and error code. Incomplete traces count only if there is no complete trace. They are
 * needed then, because a server may never end the span of a request that hangs.
 */
export function failedPaths(all: readonly PathOfTrace[]): FailedPath[] {
  const failed = all.filter(({ keptFor }) => keptFor.includes('fail') || keptFor.includes('info'));
  return byLoadAndPhase(failed).flatMap(({ load, phase, own }) =>
    [...Map.groupBy(own, ({ code = 'unknown' }) => code)].map(([code, alike]) => {
      const whole = alike.filter(({ trace }) => trace.missing.length === 0);
      return { load, phase, code, ...meanOf(whole.length > 0 ? whole : alike) };
    }),
  );
}

/** Returns each part's share of one trace's time. Empty if the trace has no root or took no time. */
export function sharesOfTrace(trace: AssembledTrace): PathShare[] {
  return sharesOf([talliesOf(trace)]);
}

function byLoadAndPhase(all: readonly PathOfTrace[]): (Pick<PathOfTrace, 'load' | 'phase'> & { readonly own: Tallied[] })[] {
  const tallied = all.map((each) => ({ ...each, tallies: talliesOf(each.trace) })).filter(({ tallies }) => tallies.size > 0);
  const loads = [...new Set(tallied.map(({ load }) => load))].sort();
  return loads.flatMap((load) =>
    PHASES.map((phase) => ({ load, phase, own: tallied.filter((each) => each.load === load && each.phase === phase) })),
  );
}

/** Links add calls only to requests that ran alone. The other requests must not count as if they had made none. */
function withKnownCalls(all: readonly Tallied[]): readonly Tallied[] {
  const hasLinkCalls = all.some(({ trace }) => trace.spans.some(({ scope }) => scope === LINK_SCOPE));
  return hasLinkCalls ? all.filter(({ trace }) => trace.spans.some(isForeign)) : all;
}

function meanOf(candidates: readonly Tallied[]): Omit<CriticalPath, 'load' | 'phase' | 'bucket'> {
  const all = withKnownCalls(candidates);
  const shares = sharesOf(all.map(({ tallies }) => tallies));
  const likeness = ({ tallies }: Tallied): number =>
    sum(shares, ({ part, share }) => Math.min(share, tallies.get(part)?.share ?? 0));
  const typical = all.reduce((best, each) => (likeness(each) > likeness(best) ? each : best));
  const exceptions = exceptionsOf(all.map(({ trace }) => trace));
  return {
    traces: all.length,
    responseMs: sum(all, ({ responseMs }) => responseMs) / all.length,
    shares,
    traceId: typical.trace.traceId,
    ...(exceptions.length > 0 && { exceptions }),
  };
}

/** Adds up the time and calls of each part of one trace. Empty if the request took no time. */
function talliesOf(trace: AssembledTrace): Tallies {
  const tallies = new Map<PathPart, Tally>();
  const tallyOf = (label: PartLabel): Tally => {
    return tallies.getOrInsert(label.part, { label, share: 0, calls: 0, failedCalls: 0, callsMs: 0 });
  };
  for (const { span: _span, waitsFor: _, fromUs, toUs, ...label } of responseSteps(trace)) tallyOf(label).share += toUs - fromUs;
  const [root, totalUs] = [awaitedSpans(trace), sum([...tallies.values()], ({ share }) => share)];
  if (root === undefined || totalUs === 0) return new Map();
  for (const tally of tallies.values()) tally.share /= totalUs;
  countCalls(root, undefined, tallyOf);
  return tallies;
}

/** Counts the calls of each part. A client span and its server span count as one call, under the server span's name. */
function countCalls({ span, children }: Awaited, parent: ReceivedSpan | undefined, tallyOf: (label: PartLabel) => Tally): void {
  for (const child of children) countCalls(child, span, tallyOf);
  if (!isForeign(span) || (span.kind === 'client' && children.some((child) => isForeignServer(child.span)))) return;
  const call = span.kind === 'server' && parent?.kind === 'client' ? parent : span;
  const tally = tallyOf(labelOf(span, parent));
  tally.calls++;
  tally.callsMs += call.endMs - call.startMs;
  if (hasFailed(span) || hasFailed(call)) tally.failedCalls++;
}

function sharesOf(all: readonly Tallies[]): PathShare[] {
  const byPart = Map.groupBy(
    all.flatMap((tallies) => [...tallies.values()]),
    ({ label }) => label.part,
  );
  const shares = [...byPart.values()].map((tallies) => meanShare(tallies, all.length)).filter(({ share }) => share > 0);
  const weight = ({ share, failedCalls }: PathShare): number => (failedCalls === undefined ? share : Math.max(share, 0.05));
  const dropped = shares
    .filter(({ part }) => !isKnownPart(part))
    .toSorted((a, b) => weight(b) - weight(a))
    .slice(MAX_OWN_PARTS);
  const isRest = (each: PathShare): boolean => each.part === 'other' || dropped.includes(each);
  const rest = Math.min(
    1,
    sum(shares.filter(isRest), ({ share }) => share),
  );
  return inOrder([...shares.filter((each) => !isRest(each)), ...(rest > 0 ? [{ part: 'other' as const, share: rest }] : [])]);
}

function meanShare(tallies: readonly Tally[], requests: number): PathShare {
  const total = (field: Exclude<keyof Tally, 'label'>): number => sum(tallies, (tally) => tally[field]);
  const [calls, failedCalls] = [total('calls'), total('failedCalls')];
  const { part, ...details } = (tallies[0] as Tally).label;
  return {
    part,
    share: total('share') / requests,
    ...details,
    ...(calls > 0 && { calls: calls / requests, callMs: total('callsMs') / calls }),
    ...(failedCalls > 0 && { failedCalls: failedCalls / requests }),
  };
}
