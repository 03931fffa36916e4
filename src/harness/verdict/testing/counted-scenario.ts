// Builds the result of a scenario from a short story of what was tried, with the product's own counting.

import type { MemberFailure, FaultWindow, LoadResult, ScenarioResult } from '../../result/schema.ts';
import { isOperation, type SubjectId, tally } from '../../result/parts/subjects.ts';
import { sampleRun } from '../../result/testing/sample-run.ts';
import { PhaseTracker } from '../../scenario/phases.ts';
import { NOTHING_JUDGED } from '../../load/statistics/name-limit.ts';
import { SubjectRecorder } from '../../load/statistics/failures/subject-recorder.ts';
import { defaultThresholds } from '../default-thresholds.ts';

/** Tries of one subject, spread evenly over a time. The failures come first. */
export interface Tries extends Partial<SubjectId> {
  /** Seconds. Default: the baseline. */
  readonly in?: readonly [from: number, to: number];
  readonly ok?: number;
  readonly failed?: number;
  /** Number of refusals, which come last. Their code is `code`. */
  readonly refused?: number;
  /** Default HTTP_500. */
  readonly code?: string;
  readonly outcome?: 'fail' | 'info';
  /** Default 1. */
  readonly takesMs?: number;
  readonly isCaught?: boolean;
}

export interface Story {
  readonly tries: readonly Tries[];
  /** The scenario's own thresholds, which all hold. */
  readonly thresholds?: Readonly<Record<string, string>>;
  /** Crashes of db, in seconds. */
  readonly faults?: readonly (readonly [from: number, to: number])[];
  /** Loads without any operation. */
  readonly idleLoads?: readonly string[];
  /** Seconds. Default 20. */
  readonly loadEnd?: number;
  readonly saturatedLoad?: string;
  readonly refusesForMs?: number;
  readonly casualties?: readonly MemberFailure[];
  readonly status?: ScenarioResult['status'];
}

/** The phases of a scenario with the fault CRASH, in seconds. */
export const WARMUP = [0, 1] as const;
export const BASELINE = [1, 5] as const;
export const CRASH = [5, 6] as const;
export const RECOVERY = [6, 8] as const;
export const AFTER = [8, 20] as const;

export function countedScenario(story: Story): ScenarioResult {
  const { tries, faults = [], loadEnd = 20, saturatedLoad, casualties = [], status = 'complete' } = story;
  const tracker = new PhaseTracker({ warmupMs: 1_000, recoveryMs: 2_000 });
  for (const [from, to] of faults) {
    tracker.faultStarted(from * 1_000);
    tracker.faultEnded(to * 1_000);
  }
  const names = [...new Set([...tries.flatMap(({ load = 'a' }) => load), ...(story.idleLoads ?? [])])];
  const connections = { step: 'connect', lostCode: 'WS_CLOSED' };
  const recorder = new SubjectRecorder(
    tracker,
    Object.fromEntries(names.map((name) => [name, { isFlow: true, connections, refusesForMs: story.refusesForMs }])),
    NOTHING_JUDGED,
  );
  const endMs = Math.max(loadEnd * 1_000, ...tries.map((each) => record(recorder, each)));
  const subjects = recorder.subjects();
  const loads = names.map((load): LoadResult => {
    const { succeeded, failed, tried } = tally(
      subjects.flatMap((each) => (isOperation(each) && each.load === load ? each.periods : [])),
    );
    return {
      load,
      ended: tried,
      ok: succeeded,
      failed,
      dropped: 0,
      runningMs: loadEnd * 1_000,
      okPerSecond: 0,
      endMs: loadEnd * 1_000,
    };
  });
  const own = Object.entries(story.thresholds ?? {}).map(([metric, threshold]) => ({
    metric,
    threshold,
    passed: true,
    aborted: false,
  }));
  const defaults = defaultThresholds({ loads, subjects, thresholds: own, saturatedLoad, isWhole: status === 'complete' });
  return {
    ...(sampleRun().scenarios[0] as ScenarioResult),
    status,
    phases: tracker.windows(endMs),
    faults: faults.map(crash),
    casualties: [...casualties],
    loads,
    subjects,
    silences: recorder.silences(),
    thresholds: [...own, ...defaults],
    ...(saturatedLoad !== undefined && { saturation: { load: saturatedLoad } as ScenarioResult['saturation'] }),
  };
}

function crash([from, to]: readonly [number, number]): FaultWindow {
  const [startMs, endMs] = [from * 1_000, to * 1_000];
  const proof = { proven: true, observations: ['it ended'] };
  return { kind: 'crash', target: 'db', nodes: ['db'], startMs, endMs, windowEndMs: endMs + 2_000, unavailableMs: 0, proof };
}

/** Returns when the last try ended. */
function record(recorder: SubjectRecorder, tries: Tries): number {
  const { kind = 'operation', load = 'a', name = 'GET', ok = 0, failed = 0, refused = 0, code = 'HTTP_500', takesMs = 1 } = tries;
  const [from, to] = tries.in ?? BASELINE;
  let atMs = 0;
  for (let at = 0; at < ok + failed + refused; at++) {
    const scheduledMs = Math.floor((from + ((to - from) * at) / (ok + failed + refused + 1)) * 1_000);
    atMs = scheduledMs + takesMs;
    const how =
      at < failed
        ? { outcome: tries.outcome ?? 'fail', code }
        : ({ outcome: 'ok', code: at < ok + failed ? undefined : code } as const);
    const exchange = kind === 'operation' || kind === 'request' ? {} : undefined;
    const ended = { load, operation: name, isRead: true, ...how, scheduledMs, sentMs: scheduledMs, atMs, exchange };
    if (kind === 'check') recorder.sampled({ load, kind, name, value: at < failed ? 0 : 1, atMs });
    else if (isOperation({ kind })) recorder.ended(ended);
    else recorder.stepEnded(ended);
    if (at < failed && (kind === 'request' || kind === 'step') && tries.isCaught !== true)
      recorder.uncaught({ load, name, atMs, value: 1 }, kind === 'request');
  }
  return atMs;
}
