// Formats the members' resource use and log patterns, for the text and the page.

import { formatDuration } from '../../../../runtime/duration.ts';
import type { LogPattern, MemberFigure, MemberResources } from '../../../result/parts/members.ts';
import type { ScenarioResult } from '../../../result/schema.ts';
import { formatBytes, formatCount, formatShare, plural } from '../../../../runtime/numbers.ts';
import { sum } from '../../../../runtime/sum.ts';

type Known = readonly [number, ...number[]];

const mean = (values: Known) => sum(values) / values.length;
const most = (values: Known) => Math.max(...values);
const traffic = (values: Known) => `${formatBytes(Math.round(mean(values)))}/s`;

const COLUMNS: readonly (readonly [head: string, figure: MemberFigure, text: (values: Known) => string])[] = [
  ['cores', 'cpu', (values) => mean(values).toFixed(2)],
  ['at most', 'cpu', (values) => most(values).toFixed(2)],
  ['memory', 'memoryBytes', (values) => formatBytes(most(values))],
  ['threads', 'threads', (values) => formatCount(most(values))],
  ['open files', 'openFiles', (values) => formatCount(most(values))],
  ['disk read', 'diskReadBytes', traffic],
  ['written', 'diskWrittenBytes', traffic],
  ['in GC', 'gcMsPerSecond', (values) => formatShare(mean(values) / 1_000)],
];

/** Returns a row for each member, with the columns that any member has. The warm-up is left out. */
export function resourceRows({ memberResources = [], phases }: ScenarioResult): { heads: string[]; rows: string[][] } {
  const warmMs = phases.find(({ phase }) => phase !== 'warmup')?.startMs ?? 0;
  const known = ({ at, figures }: MemberResources, figure: MemberFigure): Known | undefined => {
    const [first, ...others] = (figures[figure] ?? []).filter(
      (value, place): value is number => value !== null && (at[place] ?? 0) > warmMs,
    );
    return first === undefined ? undefined : [first, ...others];
  };
  const columns = COLUMNS.filter(([, figure]) => memberResources.some((member) => known(member, figure) !== undefined));
  const rows = memberResources.map((member) => [
    member.member,
    ...columns.map(([, figure, text]) => {
      const values = known(member, figure);
      return values === undefined ? '–' : text(values);
    }),
  ]);
  return { heads: columns.map(([head]) => head), rows: columns.length === 0 ? [] : rows };
}

/** Says when a log pattern occurred, such as '57 times from 5.02s to 6.1s, new around crash postgres'. */
export function logTimesWords({ count, firstMs, lastMs, around }: LogPattern): string {
  const [first, last] = [formatDuration(firstMs), formatDuration(lastMs)];
  const when = first === last ? `at ${first}` : `from ${first} to ${last}`;
  const often = `${count === 1 ? 'once' : `${formatCount(count)} times`} ${when}`;
  return around === undefined ? often : `${often}, ${around.why} around ${around.what}`;
}

/** Returns '2 services', or '3 instances' if some names are numbered, as those of replicas and of a cluster's nodes are. */
export function countInstances(ids: readonly string[]): string {
  return plural(ids.length, ids.some((id) => /\d$/.test(id)) ? 'instance' : 'service');
}
