// Describes the failed requests of the survey's short load, which no table of the report has.

import { formatCount, formatRate } from '../../runtime/numbers.ts';
import { safeLine } from '../../runtime/plain-text.ts';
import { sum } from '../../runtime/sum.ts';
import { type FailureRow, failureRows } from '../report/text/figures/failures.ts';
import { CUT_OFF } from '../result/parts/subjects.ts';
import type { ScenarioResult } from '../result/schema.ts';
import { showFixedRequests, theLoad } from '../result/shown-names.ts';
import type { ValidScenario } from '../scenario/valid-scenario.ts';

const MAX_ERROR_LENGTH = 400;

/** Returns a sentence for the errors, and another for the late responses, so that an overload hides no error. */
export function describeShortLoad(result: ScenarioResult): string[] {
  const { late = [], errors = [] } = Object.groupBy(listFailures(result), ({ code }) =>
    code === CUT_OFF || /^deadline.exceeded$/i.test(code) ? 'late' : 'errors',
  );
  const fixed = showFixedRequests(result);
  const unit = result.loads?.every(({ load }) => fixed.has(load)) === true ? 'requests' : 'iterations';
  const describeShare = (rows: readonly FailureRow[]): string =>
    `in the survey's short load, ${formatCount(sum(rows, ({ count }) => count))} of ${formatCount(result.totals.started)} ${unit}`;
  const sentences: string[] = [];
  if (errors[0] !== undefined)
    sentences.push(`${describeShare(errors)} failed, most often in ${describeError(errors[0], result)}`);
  if (late[0] !== undefined)
    sentences.push(
      `${describeShare(late)} did not finish in time, most often in ${nameSource(late[0], result)}. This affects neither the counts of single requests nor the timed pass. If the system was overloaded, ${nameLowerRate(result)} avoids it`,
    );
  return sentences;
}

/** Names the rate of the loads if they all have the same one. */
function nameLowerRate({ configuration }: ScenarioResult): string {
  const loads = Object.values((configuration as Partial<ValidScenario>).loads ?? {});
  const [rate, ...others] = new Set(loads.map((load) => load['rate']));
  return typeof rate === 'number' && others.length === 0 ? `a --rate below ${formatRate(rate)}` : 'a lower --rate';
}

/** Names the cause if no request of the survey succeeded. A blocked outside server has its own note. */
export function describeTotalFailure(result: ScenarioResult): string | undefined {
  const { survey, totals, outside } = result;
  if (outside !== undefined || totals.ok > 0 || survey?.routes.every(({ sent, failed }) => failed === sent) !== true)
    return undefined;
  const [first] = listFailures(result);
  return (
    first &&
    `no request of the survey succeeded. The run goes on, and Ctrl-C stops it. The error of ${describeError(first, result)}`
  );
}

/** The most frequent failure comes first. */
function listFailures(result: ScenarioResult): FailureRow[] {
  return failureRows(result).toSorted((a, b) => b.count - a.count);
}

function describeError(row: FailureRow, result: ScenarioResult): string {
  return safeLine([nameSource(row, result), row.code, row.sample ?? []].flat().join(': '), MAX_ERROR_LENGTH);
}

function nameSource({ load }: FailureRow, result: ScenarioResult): string {
  return load === undefined ? 'the load' : (showFixedRequests(result).get(load) ?? theLoad(load, result));
}
