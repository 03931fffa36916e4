// Describes the calls between services in the terminal.

import { formatCount, formatLatency, plural, namesInShort } from '../../../../runtime/numbers.ts';
import { shortenStatement } from '../../../../telemetry/statement-names.ts';
import type { PerRequest, RouteCalls } from '../../../result/parts/calls.ts';
import type { ScenarioResult } from '../../../result/schema.ts';
import { shownText } from '../exchange-lines.ts';

const MAX_ROUTES = 5;

/** Formats a count that may differ between requests: '3', or '1 to 21'. */
export function formatPerRequest({ min, max }: PerRequest): string {
  return min === max ? formatCount(min) : `${formatCount(min)} to ${formatCount(max)}`;
}

export function describeCallCount({ calls }: RouteCalls): string {
  return `${formatPerRequest(calls)} ${calls.max === 1 ? 'call' : 'calls'}`;
}

/** Returns one sentence on the requests with the most calls, and one for each dependency. */
export function callSentences(scenario: ScenarioResult, onlyFailing = false): string[] {
  const { calls, survey, steps = [], requests: requestRows } = scenario;
  const dependencies = calls?.dependencies.filter((each) => each.calls > 0) ?? [];
  if (calls === undefined || dependencies.length === 0) return [];
  const routes = calls.routes.toSorted((a, b) => b.calls.max - a.calls.max);
  const counts = routes.slice(0, MAX_ROUTES).map((route) => `${route.name} makes ${describeCallCount(route)}`);
  if (routes.length > MAX_ROUTES) counts.push(`the page has ${routes.length - MAX_ROUTES} more`);
  const requests = new Set(requestRows.flatMap(({ name }) => name ?? []));
  const uncounted = [...new Set(steps.map(({ operation }) => operation))].filter(
    (name) => requests.has(name) && !routes.some((route) => route.name === name),
  );
  if (scenario.survey !== undefined && routes.length > 0) counts.push('counted in extra requests');
  if (scenario.survey !== undefined && uncounted.length > 0)
    counts.push(`too few requests succeeded to count the calls of: ${namesInShort(uncounted)}`);
  else if (uncounted.length > 0) counts.push(`add --count-calls to count the calls of ${namesInShort(uncounted)}`);
  const where = survey?.ownSystem === undefined ? '' : " in the survey's load";
  return [
    // The table of routes has the survey's counts.
    ...(counts.length > 0 && survey === undefined ? [counts.join('; ')] : []),
    ...dependencies
      .filter(({ errors }) => errors > 0 || !onlyFailing)
      .map(({ from, to, calls: count, errors, meanMs }) => {
        const [worst] = calls.byName
          .filter((each) => each.from === from && each.to === to && each.errors > 0)
          .sort((a, b) => b.errors - a.errors);
        const mean = meanMs === undefined ? '' : `, ${formatLatency(meanMs)} on average`;
        const which =
          worst && `. \`${shortenStatement(worst.name)}\` failed ${worst.errors === 1 ? 'once' : plural(worst.errors, 'time')}.`;
        const failed = `, ${formatCount(errors)} failed${which ?? ''}`;
        return `${from} → ${to}: ${plural(count, 'call')}${where}${mean}${errors > 0 ? failed : ''}`;
      }),
  ];
}

/** Lists the calls of each request, and what was not seen, for `run --once`. */
export function routeLines(routes: readonly RouteCalls[], notes: readonly string[]): string[] {
  const lines = routes
    .filter(({ byName }) => byName.length > 0)
    .flatMap((route) => [
      `${describeCallCount(route)} during ${shownText(route.name)}`,
      ...route.byName.map(({ from, to, name, calls, rows, role }) => {
        const remark = role === 'control' ? '  (not counted)' : '';
        const returned = rows === undefined || rows.median === 0 ? '' : `  (${plural(rows.median, 'row')})`;
        return `  ${formatPerRequest(calls).padStart(4)} × ${shownText(`${from} → ${to}  ${shortenStatement(name)}`)}${returned}${remark}`;
      }),
    ]);
  return [...lines, ...notes.map((note) => `! ${shownText(note)}`)];
}
