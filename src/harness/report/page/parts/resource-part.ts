// Shows the members' resource use, as a table and as charts on the run's clock.

import { formatBytes, formatCount, plural } from '../../../../runtime/numbers.ts';
import type { MemberFigure, MemberResources } from '../../../result/parts/members.ts';
import type { ScenarioResult } from '../../../result/schema.ts';
import { resourceTable } from '../../text/causes/member-sections.ts';
import { anchorOf } from '../html/anchors.ts';
import type { ChartData, ChartSeries } from '../client/chart-data.ts';
import { markup, type Part } from '../html/markup.ts';
import type { ScenarioContext } from './scenario-context.ts';
import { seriesStyle } from '../charts/shades.ts';
import { blockTable } from '../html/page-renderer.ts';

interface Drawing {
  readonly title: string;
  readonly unit: ChartData['unit'];
  readonly note?: string;
  /** The chart is left out unless a value exceeds this. Default 0. */
  readonly above?: number;
}

const DRAWINGS: Readonly<Record<MemberFigure, Drawing>> = {
  cpu: { title: 'CPU', unit: 'cores', note: 'cores', above: -1 },
  memoryBytes: { title: 'Memory', unit: 'bytes', note: 'resident' },
  busiestThread: { title: 'Busiest thread', unit: 'cores', note: '1 means that the thread uses a whole core', above: 0.25 },
  cpuWait: { title: 'Waiting for a core', unit: 'cores', note: 'share of the time that the busiest thread waited', above: 0.1 },
  throttled: { title: 'At the CPU limit', unit: 'cores', note: 'share of the time slices in which the CPU limit was reached' },
  heapBytes: { title: 'Heap', unit: 'bytes', note: 'in use' },
  gcMsPerSecond: { title: 'Garbage collection', unit: 'ms', note: 'time in each second' },
  gcPauseMs: { title: 'Length of a collection', unit: 'ms', note: 'mean' },
  gcCpuShare: { title: 'CPU of the garbage collector', unit: 'cores', note: "share of the service's CPU time" },
  eventLoopDelayMs: { title: 'Event loop delay', unit: 'ms', note: "p99, as the service's metrics report it" },
  poolUsed: { title: 'Pool', unit: 'value', note: 'connections in use' },
  poolWaiting: { title: 'Waiting for the pool', unit: 'value', note: 'requests' },
  poolLimit: { title: 'Size of the pool', unit: 'value' },
  threads: { title: 'Threads', unit: 'value' },
  openFiles: { title: 'Open files', unit: 'value', note: 'sockets too' },
  processes: { title: 'Processes', unit: 'value', above: 2 },
  diskWrittenBytes: { title: 'Written to disk', unit: 'bytes', note: 'a second' },
  diskReadBytes: { title: 'Read from disk', unit: 'bytes', note: 'a second' },
};

const SOURCES: Readonly<Record<MemberResources['source'], string>> = {
  proc: '/proc',
  ps: 'the program ps',
  docker: 'the Docker engine',
  metrics: 'their own metrics',
};

export function resourcePart(scenario: ScenarioResult, { charts, group, number, mostPoints }: ScenarioContext): Part {
  const { memberResources: all = [], machineUse } = scenario;
  const longest = all.reduce<readonly number[]>((most, { at }) => (at.length > most.length ? at : most), []);
  if (longest.length === 0) return undefined;
  const at = longest.filter((_, place) => place % Math.ceil(longest.length / mostPoints) === 0);
  const draw = (name: string, { title, unit, note, above = 0 }: Drawing, series: readonly ChartSeries[]): Part => {
    if (at.length < 2 || !series.some(({ values }) => values.some((value) => value !== null && value > above))) return undefined;
    const chart = {
      title,
      x: 'time',
      unit,
      scale: 'linear',
      height: 130,
      group,
      at: at.map((ms) => ms / 1_000),
      series,
    } as const;
    return charts.add(chart, note, anchorOf(number, `resources-${name}`));
  };
  const drawings = (Object.entries(DRAWINGS) as [MemberFigure, Drawing][]).map(([figure, drawing]) => {
    // A member has the same colour in every chart.
    const series = all.flatMap(({ member, at: own, figures: { [figure]: values } }, place) =>
      values === undefined ? [] : [{ label: member, ...seriesStyle(place), values: valuesAt(at, own, values) }],
    );
    return draw(figure, drawing, series);
  });
  const machine =
    machineUse &&
    draw(
      'machine',
      {
        title: 'The whole machine',
        unit: 'cores',
        note: `busy cores of ${machineUse.cores}, including the load generator and other programs`,
      },
      [{ label: 'machine', colour: 'e', style: 'area', values: valuesAt(at, machineUse.at, machineUse.busyCores) }],
    );
  const sources = [...new Set(all.map(({ source }) => SOURCES[source]))].join(' and ');
  const limits = all.flatMap(limitWords);
  return markup`<section class="part"><h3>Resources <span class="note">of the services, from ${sources}</span></h3>
${blockTable('What each service used', resourceTable(scenario))}
${limits.length > 0 && markup`<p class="note">Limits: ${limits.join('; ')}.</p>`}
<div class="columns">${drawings}${machine}</div></section>`;
}

/** Describes a member's resource limits. The limit on open files is shown only if the member reached half of it. */
function limitWords({ member, limits = {}, figures }: MemberResources): string[] {
  const { cores, memoryBytes, openFiles = Infinity } = limits;
  const words = [
    ...(cores === undefined ? [] : [plural(cores, 'core')]),
    ...(memoryBytes === undefined ? [] : [formatBytes(memoryBytes)]),
    ...(figures.openFiles?.some((count) => 2 * (count ?? 0) >= openFiles)
      ? [`${formatCount(openFiles)} open files a process`]
      : []),
  ];
  return words.length === 0 ? [] : [`${member} ${words.join(', ')}`];
}

/**
 * Picks the nearest sample for each time, because containers and scrapes are sampled at different
 * times. A time without a sample nearby has no value.
 */
function valuesAt(times: readonly number[], own: readonly number[], values: readonly (number | null)[]): (number | null)[] {
  const stepMs = Math.max(1_000, ((own.at(-1) ?? 0) - (own[0] ?? 0)) / Math.max(1, own.length - 1));
  let place = 0;
  return times.map((ms) => {
    const distance = (at: number) => Math.abs((own[at] ?? Infinity) - ms);
    while (place + 1 < own.length && distance(place + 1) <= distance(place)) place++;
    return distance(place) <= stepMs ? (values[place] ?? null) : null;
  });
}
