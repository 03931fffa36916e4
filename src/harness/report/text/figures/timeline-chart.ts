// Two small charts of a scenario: throughput, and the tail of the response time.

import { formatDuration } from '../../../../runtime/duration.ts';
import type { ScenarioResult, Second } from '../../../result/schema.ts';
import { bar } from '../layout/bars.ts';
import { formatCount } from '../../../../runtime/numbers.ts';
import { sum } from '../../../../runtime/sum.ts';
import { percentileOf, tailNameOf, windowWords } from './seconds.ts';
import type { Style } from '../layout/text.ts';

const LABEL = 8;

/** Columns for the range to the right of a chart. */
const RANGE = 22;

/**
 * Draws sparklines of throughput and of the highest percentile. If the run is too long, one column covers several seconds.
 * Returns no lines for a run shorter than two seconds.
 */
export function timelineChart({ timeline, durationMs }: ScenarioResult, style: Style, width: number): string[] {
  // Leave out an incomplete last second, because it would look like a drop in throughput.
  const whole = timeline.filter(({ atMs }) => atMs + 1_000 <= durationMs);
  if (whole.length < 2) return [];
  const columns = inColumns(whole, Math.max(10, width - 4 - LABEL - RANGE));
  const ok = columns.map((seconds) => sum(seconds, (second) => second.ok) / seconds.length);
  const name = tailNameOf(whole);
  const tail = columns.map((seconds) => Math.max(0, ...seconds.map((second) => (name && percentileOf(second, name)) ?? 0)));
  const faulty = columns.map((seconds) => (seconds.some(({ phase }) => phase === 'fault') ? '▔' : ' '));
  const marks = faulty.join('').trimEnd();
  const line = (label: string, chart: string, range: string) =>
    `    ${style.faint(label.padEnd(LABEL))}${chart}  ${style.faint(range)}`.trimEnd();
  const measured = tail.filter((ms) => ms > 0);
  const perColumn = columns[0]?.length ?? 1;
  const facts = [
    perColumn === 1 ? 'one column a second' : `one column for ${perColumn} seconds`,
    ...(name === undefined ? [] : [windowWords(whole, name)]),
  ];
  return [
    `  ${style.strong('timeline')}  ${style.faint(facts.join(', '))}`,
    line('ok/s', sparkline(ok), `${formatCount(Math.min(...ok))} – ${formatCount(Math.max(...ok))}`),
    ...(name === undefined
      ? []
      : [line(name, sparkline(tail), `${formatDuration(Math.min(...measured))} – ${formatDuration(Math.max(...measured))}`)]),
    ...(marks === '' ? [] : [line('fault', style.bad(marks), '')]),
  ];
}

function inColumns(seconds: readonly Second[], most: number): Second[][] {
  const each = Math.ceil(seconds.length / most);
  return Array.from({ length: Math.ceil(seconds.length / each) }, (_, column) =>
    seconds.slice(column * each, (column + 1) * each),
  );
}

/** Scales from 0 to the largest value. Shows 0 as a space. */
function sparkline(values: readonly number[]): string {
  const largest = Math.max(...values);
  return values.map((value) => (value <= 0 ? ' ' : bar(value / largest))).join('');
}
