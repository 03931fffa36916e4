// Formats the names, numbers and phrases that several findings use.

import { formatDuration } from '../../../runtime/duration.ts';
import { formatCount, formatPercent, plural } from '../../../runtime/numbers.ts';
import { safeLine } from '../../../runtime/plain-text.ts';
import { describeCode, listHottest } from '../../result/code-places.ts';
import type { MemberProfile } from '../../result/parts/members.ts';
import type { ScenarioResult } from '../../result/schema.ts';
import { findUrlRoute } from '../../result/shown-names.ts';
import { sum } from '../../../runtime/sum.ts';
import { shortenStatement } from '../../../telemetry/statement-names.ts';
import type { Detection, Evidence } from './detector.ts';
import type { Sample } from './samples.ts';

/** Longest quoted name. Chosen to hold a statement's verb, table and condition. */
const MAX_NAME = 140;
/** Limit for the items that one finding lists, and for the open questions of a run. More would fill the screen. */
export const MAX_LISTED = 3;

/** Makes text from the system under test safe to show, and puts it in backticks. */
export function named(text: string): string {
  return `\`${safeLine(STATEMENT.test(text) ? shortenStatement(text, MAX_NAME) : text, MAX_NAME).replaceAll('`', '"')}\``;
}

const STATEMENT = /^\(?(?:select|with|insert|update|delete|merge|replace|declare|prepare|copy|begin|batch)\b/i;

export const time: (ms: number) => string = formatDuration;

export function percent(share: number): string {
  return share < 0.0005 ? '0%' : formatPercent(share);
}

/** Returns how many requests of a sample's load and phase failed with its error code. */
export function failureCount({ result, sample: { load, phase, code } }: Evidence): number {
  const own = result.failures.filter((each) => each.load === load && each.phase === phase && each.code === code);
  return sum(own.map(({ count }) => count));
}

/** Describes the failures of a sample, such as '24 of 120 requests failed with HTTP_500'. */
export function failureWords(evidence: Evidence): string {
  const { load, phase, noun, code = '' } = evidence.sample;
  const countIn = (which: Sample['phase']): number =>
    sum(evidence.result.statistics.filter((each) => each.load === load && each.phase === which).map(({ count }) => count));
  // Say 'after the warm-up', because this count excludes the warm-up and would otherwise seem to contradict the run's totals.
  const when = phase === 'baseline' && countIn('warmup') > 0 ? ' after the warm-up' : '';
  return `${formatCount(failureCount(evidence))} of ${plural(countIn(phase), noun)}${when} failed with ${named(code)}`;
}

export function profileOf(result: ScenarioResult, service: string): MemberProfile | undefined {
  return (result.profiles ?? []).filter((each) => each.service === service).toSorted((a, b) => b.busyMs - a.busyMs)[0];
}

/** Whether --cpu-profile may work for a service in this language. An unknown language may be any of them. */
export function canProfile(language: string | undefined): boolean {
  return language === undefined || ['nodejs', 'python', 'java', 'go'].includes(language);
}

/** If the hottest function has less than this share of the profile, no function is named. Chosen: fixing it would save little. */
export const HOT_SHARE = 0.2;

/** Names the function with the most CPU time. `clause` continues a finding's sentence, such as ', mostly in `hash`'. */
export function hotFunction(
  profile: MemberProfile | undefined,
  language: string | undefined,
): { readonly clause: string; readonly evidence: string } {
  if (profile === undefined)
    return {
      clause: '',
      evidence: `A CPU profile would name the function: ${canProfile(language) ? '--cpu-profile records one for Node, Python, the JVM and Go' : "record one with its runtime's own profiler"}.`,
    };
  const [hottest] = listHottest(profile);
  if (hottest === undefined || hottest.share < HOT_SHARE)
    return {
      clause: '',
      evidence: `No single function stands out: each takes less than ${percent(HOT_SHARE)} of the service's CPU time.`,
    };
  const { name, share } = hottest;
  return {
    clause: `, ${share > 0.5 ? 'mostly' : 'above all'} in ${named(name)}`,
    evidence: `${percent(share)} of its CPU profile is in ${describeCode(hottest, named)}.`,
  };
}

/** Names a sample's load and phase, such as ' (load `orders`, phase recovery)'. Empty for the baseline of a run with one load. */
export function whereWords({ load, phase, links }: Sample, result: ScenarioResult): string {
  const route = findUrlRoute(load, result);
  // The sentence about a route's own sample has named that route already.
  const needsName = result.loads.length > 1 && load !== '' && (route === undefined || links?.route === undefined);
  const words = [
    ...(needsName ? [route === undefined ? `load ${named(load)}` : named(route)] : []),
    ...(phase === 'baseline' ? [] : [`phase ${phase}`]),
  ];
  return words.length === 0 ? '' : ` (${words.join(', ')})`;
}

/**
 * Names the requests that make the call of a finding, or says how to find them.
 * @param mentioned the route that the finding has named already
 */
export function routeWords(
  { service, subject, minCalls = 1 }: Detection,
  result: ScenarioResult,
  mentioned: string | undefined,
): string[] {
  const { byName = [], routes = [] } = result.calls ?? {};
  const isSubject = ({ from, name }: { readonly from: string; readonly name: string }): boolean =>
    from === service && name === subject;
  if (!byName.some(isSubject)) return [];
  const names = new Set(
    routes
      .filter((route) => route.name !== mentioned && route.byName.some((each) => isSubject(each) && each.calls.max >= minCalls))
      .map(({ name }) => name),
  );
  const shown = [...names].slice(0, MAX_LISTED).map(named).join(', ');
  const more = names.size > MAX_LISTED ? ` and ${names.size - MAX_LISTED} more` : '';
  if (names.size > 0) return [`This call is ${mentioned === undefined ? '' : 'also '}made for ${shown}${more}.`];
  return mentioned === undefined && result.survey === undefined ? ['Add --count-calls to see which routes cause it.'] : [];
}
