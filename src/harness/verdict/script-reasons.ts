// Adapts the reasons of a scenario to its k6 script, which can stop the test, and whose iterations may outlast it.

import { EXIT } from '../../runtime/exit-code.ts';
import type { Reason } from '../result/parts/reasons.ts';
import { CUT_OFF, isOperation, type Subject, tally } from '../result/parts/subjects.ts';
import type { LoadResult, ScenarioResult } from '../result/schema.ts';
import { withoutUnfinished } from './subject-failures.ts';

/** Adds the reasons that a script has given. */
export function withScriptReasons(reasons: readonly Reason[], scenario: ScenarioResult): Reason[] {
  const { script, thresholds } = scenario;
  if (script === undefined) return [...reasons];
  const stops = script.stops.map(({ kind }, stop): Reason => ({
    kind: 'script-stopped',
    exitCode: kind === 'unsupported' ? EXIT.configuration : EXIT.thresholds,
    stop,
  }));
  // The iterations that a stop has ended have failed, which says nothing about the system.
  if (script.stops.some(({ kind }) => kind !== 'fail')) return [...stops, ...reasons.filter(({ kind }) => kind === 'violation')];
  const empty = thresholds.flatMap(({ passed, observed }, threshold): Reason[] =>
    passed && observed === undefined ? [{ kind: 'empty-threshold', exitCode: EXIT.passed, threshold }] : [],
  );
  return [...stops, ...reasons, ...empty];
}

/**
 * Whether the end of the test has cut off every iteration of a load, while its requests were working. In k6, an iteration may be
 * a loop without an end.
 */
export function outlastsTest({ load }: Pick<LoadResult, 'load'>, subjects: readonly Subject[]): boolean {
  const own = subjects.filter((subject) => subject.load === load);
  const iterations = own.filter(isOperation).flatMap(({ periods }) => periods);
  const areCutOff = iterations.every(
    ({ succeeded, failures }) => succeeded === 0 && failures.every(({ code }) => code === CUT_OFF),
  );
  // An iteration is also cut off if one of its requests hangs, so each of them must have had a response.
  const requests = own.filter(({ kind }) => kind === 'request').map(({ periods }) => tally(periods.map(withoutUnfinished)));
  return areCutOff && requests.some(({ succeeded }) => succeeded > 0) && requests.every(({ tried }) => tried > 0);
}

/** Returns what the default thresholds judge of a script that runs by itself. As in k6, an unfinished iteration is no failure. */
export function withoutOutlasting(
  loads: readonly LoadResult[],
  subjects: readonly Subject[],
): { loads: LoadResult[]; subjects: Subject[] } {
  return {
    loads: loads.filter((load) => !outlastsTest(load, subjects)),
    subjects: subjects.map((subject) => ({ ...subject, periods: subject.periods.map(withoutUnfinished) })),
  };
}
