// Describes the failed requests of the survey's short load, which no table of the report has.

import { formatCount, formatRate, namesInShort } from '../../runtime/numbers.ts';
import { safeLine } from '../../runtime/plain-text.ts';
import { sum } from '../../runtime/sum.ts';
import { type FailureRow, failureRows } from '../report/text/figures/failures.ts';
import { CUT_OFF } from '../result/parts/subjects.ts';
import type { ScenarioResult } from '../result/schema.ts';
import { showFixedRequests, theLoad } from '../result/shown-names.ts';
import { toErrorCode } from '../result/survey-failures.ts';
import type { ValidScenario } from '../scenario/valid-scenario.ts';

export const NOT_FOUND = 'HTTP_404';
const MAX_ERROR_LENGTH = 400;

/** Returns a sentence for the errors, and another for the late responses, so that an overload hides no error. */
export function describeShortLoad(result: ScenarioResult): string[] {
  const { late = [], errors = [] } = Object.groupBy(listFailures(result), (row) => (isLate(row) ? 'late' : 'errors'));
  const fixed = showFixedRequests(result);
  const unit = result.loads.every(({ load }) => fixed.has(load)) ? 'requests' : 'iterations';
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

/** Whether the short load had only late responses, and the timed pass has already chosen a lower rate. */
export function isOverloadAvoided(survey: ScenarioResult, timed: ScenarioResult): boolean {
  const failures = listFailures(survey);
  return failures.length > 0 && failures.every(isLate) && (findCommonRate(timed) ?? Infinity) < (findCommonRate(survey) ?? 0);
}

function isLate({ code }: FailureRow): boolean {
  return code === CUT_OFF || /^deadline.exceeded$/i.test(code);
}

function nameLowerRate(result: ScenarioResult): string {
  const rate = findCommonRate(result);
  return rate === undefined ? 'a lower --rate' : `a --rate below ${formatRate(rate)}`;
}

function findCommonRate({ configuration }: ScenarioResult): number | undefined {
  const loads = Object.values((configuration as Partial<ValidScenario>).loads ?? {});
  const [rate, ...others] = new Set(loads.map((load) => load['rate']));
  return typeof rate === 'number' && others.length === 0 ? rate : undefined;
}

/** Names the URLs that were never found. A flow may expect that status, so its requests are left out. */
export function describeMissingUrls(result: ScenarioResult): string | undefined {
  const fixed = showFixedRequests(result);
  const names = (result.survey?.routes ?? [])
    .filter(({ sent, failed, failure }) => failed === sent && toErrorCode(failure) === NOT_FOUND)
    .flatMap(({ load }) => fixed.get(load) ?? []);
  if (names.length === 0) return undefined;
  return `the survey got the status 404 for ${namesInShort(names)}. Check the URL, and that its data exists. The run goes on, and Ctrl-C stops it`;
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
