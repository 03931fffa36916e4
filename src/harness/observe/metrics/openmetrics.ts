// Writes a recorded run as OpenMetrics text with timestamps, which `promtool tsdb
// create-blocks-from openmetrics` loads.

import { known } from '../../../runtime/assert.ts';
import { type Family, familyHead, joinLabels, labelsText } from './exposition.ts';
import { beginsAtZero } from './first-values.ts';
import type { MetricsRecord, ScrapeLine } from './record.ts';
import { HARNESS_TARGET } from './run-metrics.ts';
import { labelText, parseLabels, seriesText } from './sample-line.ts';

export interface LabelledRecord {
  readonly record: MetricsRecord;
  /** Added to every series, besides job and instance: scenario, run, commit. */
  readonly labels: Readonly<Record<string, string>>;
  /** Returns the scenario's result as gauges, given the times of the first and the last scrape. */
  readonly result?: (period: { readonly startMs: number; readonly endMs: number }) => readonly Family[];
}

/** The metrics `up` and `scrape_duration_seconds`, which Prometheus adds to every scrape. */
const UP = { name: 'up', type: 'gauge', help: 'Whether the target responded; NaN after its last scrape.' };
export const DURATION = { name: 'scrape_duration_seconds', type: 'gauge', help: 'How long the target took to respond.' };

/**
 * Yields each family in one piece, and each series in the order of time. A series has a sample for every scrape that found it,
 * and so has no samples while its target was down.
 */
export function* openMetricsOf(records: readonly LabelledRecord[]): Generator<string> {
  const sources = records.flatMap(sourcesOf);
  for (const family of [UP, DURATION]) {
    yield familyHead(family, true);
    for (const source of sources) yield* own(family.name, source);
  }
  for (const family of familiesOf(records)) {
    yield familyHead(family, true);
    for (const source of sources) yield* source.linesOf(family.name);
  }
  for (const all of Map.groupBy(records.flatMap(resultOf), ({ family }) => family.name).values()) {
    yield familyHead(known(all[0], 'a family').family, true);
    for (const { lines } of all) yield* lines;
  }
  yield '# EOF\n';
}

/** Returns the lines of each family of a result. As in a push, they follow the last scrape by a millisecond. */
function resultOf({ record: { scrapes }, labels: all, result }: LabelledRecord): { family: Family; lines: string[] }[] {
  if (result === undefined || scrapes.length === 0) return [];
  const startMs = scrapes.reduce((first, { at }) => Math.min(first, at), Infinity);
  const endMs = scrapes.reduce((last, { at }) => Math.max(last, at), 0);
  // The result names its commit itself.
  const { commit: _commit, ...added } = all;
  const target = labelsText({ ...added, ...HARNESS_TARGET });
  return result({ startMs, endMs }).map((family) => ({
    family,
    lines: family.samples.map(({ name, labels, value }) => sampleLine(name, joinLabels(labels, target), value, endMs + 1)),
  }));
}

interface Source {
  readonly labels: string;
  readonly scrapes: readonly ScrapeLine[];
  linesOf(family: string): Generator<string>;
}

function* own(name: string, { labels, scrapes }: Source): Generator<string> {
  for (const { at, took } of scrapes) {
    if (name === UP.name) yield sampleLine(name, labels, took === undefined ? 0 : 1, at);
    else if (took !== undefined) yield sampleLine(name, labels, took / 1_000, at);
  }
  const last = scrapes.at(-1);
  if (name === UP.name && last !== undefined) yield sampleLine(name, labels, 'NaN', last.at + FORGOTTEN_AFTER_MS);
}

/**
 * A target is marked as down a second after its last scrape. Without the mark, Prometheus would show its last values for five
 * more minutes.
 */
const FORGOTTEN_AFTER_MS = 1_000;

/** Returns the metric families of all records, each only once. */
function familiesOf(records: readonly LabelledRecord[]): Omit<Family, 'samples'>[] {
  const byName = new Map<string, Omit<Family, 'samples'>>();
  for (const family of records.flatMap(({ record }) => record.families))
    if (!byName.has(family.name)) byName.set(family.name, family);
  return [...byName.values()];
}

function sourcesOf({ record, labels: added }: LabelledRecord): Source[] {
  return record.targets.map(({ job, instance }, of) => {
    const labels = Object.entries({ ...added, job, instance })
      .map(([name, value]) => labelText(name, value))
      .join(',');
    const scrapes = record.scrapes.filter((scrape) => scrape.of === of);
    const changes = changesOf(scrapes);
    return {
      labels,
      scrapes,
      *linesOf(family) {
        for (const [series, ofSeries] of changes) {
          const [ofFamily, name, own] = record.series[series] as (typeof record.series)[number];
          const head = record.families[ofFamily];
          if (head?.name !== family) continue;
          const all = joinLabels(withoutClash(own, added), labels);
          if (!name.endsWith('_created')) yield* zeroLines(head, name, all, ofSeries, scrapes);
          yield* seriesLines(name, all, ofSeries, scrapes);
        }
      },
    };
  });
}

/** Renames a target's label to `exported_...` if it clashes with a label that Windtunnel adds. Prometheus does the same. */
function withoutClash(own: string, added: LabelledRecord['labels']): string {
  const isOurs = (name: string) => name === 'job' || name === 'instance' || Object.hasOwn(added, name);
  return joinLabels(...parseLabels(own).map(([name, value]) => labelText(isOurs(name) ? `exported_${name}` : name, value)));
}

interface Change {
  readonly scrape: number;
  /** Undefined when the series disappeared. */
  readonly value: number | string | undefined;
  readonly exemplar: string | undefined;
}

function changesOf(scrapes: readonly ScrapeLine[]): Map<number, Change[]> {
  const bySeries = new Map<number, Change[]>();
  const note = (series: number, change: Change) => {
    bySeries.getOrInsert(series, []).push(change);
  };
  const present = new Set<number>();
  scrapes.forEach(({ took, changed = [], gone = [] }, scrape) => {
    for (const series of took === undefined ? [...present] : gone) {
      present.delete(series);
      note(series, { scrape, value: undefined, exemplar: undefined });
    }
    for (const [series, value, exemplar] of changed) {
      present.add(series);
      note(series, { scrape, value, exemplar });
    }
  });
  return bySeries;
}

/** Yields a 0 before the first value of a series that began during the run, so that Prometheus counts that value. */
function* zeroLines(
  family: Pick<Family, 'name' | 'type'>,
  name: string,
  labels: string,
  [first]: readonly Change[],
  scrapes: readonly ScrapeLine[],
): Generator<string> {
  if (first === undefined) return;
  const before = scrapes.slice(0, first.scrape).findLast(({ took }) => took !== undefined);
  if (beginsAtZero(family, before === undefined))
    yield sampleLine(name, labels, 0, before?.at ?? (scrapes[first.scrape] as ScrapeLine).at - 1);
}

function* seriesLines(
  name: string,
  labels: string,
  changes: readonly Change[],
  scrapes: readonly ScrapeLine[],
): Generator<string> {
  for (const [at, { scrape, value, exemplar }] of changes.entries()) {
    if (value === undefined) continue;
    const until = changes[at + 1]?.scrape ?? scrapes.length;
    for (let each = scrape; each < until; each++)
      yield sampleLine(name, labels, value, (scrapes[each] as ScrapeLine).at, each === scrape ? exemplar : undefined);
  }
}

function sampleLine(name: string, labels: string, value: number | string, atMs: number, exemplar?: string): string {
  return `${seriesText(name, labels)} ${value} ${(atMs / 1_000).toFixed(3)}${exemplar === undefined ? '' : ` # ${exemplar}`}\n`;
}
