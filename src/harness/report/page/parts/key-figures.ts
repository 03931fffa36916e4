// The large figures of a scenario: rate, errors and percentiles.

import { percentileText } from '../../text/figures/headline.ts';
import { formatCount, formatRate, formatShare, formatLatency, plural } from '../../../../runtime/numbers.ts';
import { subjectNoun } from '../../text/figures/figure-row.ts';
import { figureRows } from '../../text/figures/figure-rows.ts';
import { asRequests } from '../../text/figures/request-view.ts';
import { percentileOf } from '../../text/figures/seconds.ts';
import { isMerelyMaximum } from '../../../result/parts/latency.ts';
import type { Headline, ScenarioResult, Second } from '../../../result/schema.ts';
import { type Markup, markup, type Part } from '../html/markup.ts';
import { pointsOf } from '../charts/scenario-charts.ts';

export interface KeyFigure {
  readonly name: string;
  /** Colour of the figure's sparkline. */
  readonly colour: 'ok' | 'bad' | 'p50' | 'p95' | 'p99';
  /** Returns the figure's value, or undefined if it was not measured or has too few samples. */
  readonly value: (entry: Headline) => number | undefined;
  readonly text: (entry: Headline) => string;
  /** Returns the small text that goes with the value. */
  readonly note: (entry: Headline, noun: string) => string;
  readonly ofSecond: (second: Second) => number | undefined;
}

export const KEY_FIGURES: readonly KeyFigure[] = [
  {
    name: 'rate',
    colour: 'ok',
    value: ({ okPerSecond }) => okPerSecond,
    text: ({ okPerSecond }) => `${formatRate(okPerSecond)}/s`,
    note: ({ ended, dropped }, noun) => `${plural(ended, noun)}${dropped > 0 ? `, ${formatCount(dropped)} dropped` : ''}`,
    ofSecond: ({ ok, fail, info }) => ok + fail + info,
  },
  {
    name: 'errors',
    colour: 'bad',
    value: ({ ended, failed }) => (ended === 0 ? undefined : failed / ended),
    text: ({ ended, failed }) => (ended === 0 ? '–' : formatShare(failed / ended)),
    note: ({ ended, failed }) => `${formatCount(failed)} of ${formatCount(ended)} failed`,
    ofSecond: ({ fail, info }) => fail + info,
  },
  percentileFigure('p50', (_, noun) => `half of the ${noun}s were faster`),
  percentileFigure('p95', (_, noun) => `1 in 20 ${noun}s was slower`),
  percentileFigure('p99', ({ max }) => `the slowest took ${formatLatency(max)}`),
];

function percentileFigure(name: 'p50' | 'p95' | 'p99', note: KeyFigure['note']): KeyFigure {
  return {
    name,
    colour: name,
    value: (entry) => (isMerelyMaximum(entry.timed, name) ? undefined : entry[name]),
    text: (entry) => percentileText(entry, name),
    note(entry, noun) {
      if (entry.max === undefined) return 'nothing succeeded';
      if (entry.dropped > 0) return 'dropped requests were not timed';
      if (isMerelyMaximum(entry.timed, name)) return `too few responses; the slowest took ${formatLatency(entry.max)}`;
      return note(entry, noun);
    },
    ofSecond: (second) => percentileOf(second, name) ?? second.max,
  };
}

/** Returns the figures of the first row of the table of requests. `okPerSecond` is that row's rate, which includes failures. */
export function leadingFigures(scenario: ScenarioResult): Headline {
  const [total] = figureRows(scenario);
  if (total === undefined) return { phase: 'baseline', ended: 0, failed: 0, dropped: 0, okPerSecond: 0, timed: 0 };
  return { ...total, phase: 'baseline', okPerSecond: total.perSecond };
}

/** Shows the large figures. Absent if no operation was due. */
export function keyFigures(scenario: ScenarioResult): Part {
  const whole = leadingFigures(scenario);
  const shown = asRequests(scenario);
  if (whole.ended + whole.dropped === 0) return undefined;
  const [before, during] = (['baseline', 'fault'] as const).map((phase) =>
    // The headline counts whole operations, so it says nothing about the requests of flows.
    shown === scenario ? scenario.headline.find((entry) => entry.phase === phase && entry.load === undefined) : undefined,
  );
  return markup`<dl class="tiles">${KEY_FIGURES.map((figure) => {
    const { name, text, note } = figure;
    const below =
      before && during
        ? `${text(before)}${name === 'rate' ? ' ok' : ''} before, ${text(during)} during`
        : note(whole, subjectNoun(scenario));
    const isBad = name === 'errors' && whole.failed > 0;
    const drawing = figure.value(whole) !== undefined && sparkline(shown, figure);
    return markup`<div class="tile"><dt>${name}</dt><dd><strong class="${isBad ? 'bad' : ''}">${text(whole)}</strong>${drawing}<span class="note">${below}</span></dd></div>`;
  })}</dl>`;
}

const SPARK_POINTS = 40;

/** Draws a sparkline of a figure over time, scaled from zero to its highest value. */
function sparkline(scenario: ScenarioResult, { colour, ofSecond }: KeyFigure): Markup | undefined {
  const values = pointsOf(scenario, SPARK_POINTS).flatMap(({ seconds }, at) => {
    const known = seconds.flatMap((second) => (second.phase === 'warmup' ? [] : (ofSecond(second) ?? [])));
    // Plot the worst second of each point: the lowest for the rate, and the highest for the other figures.
    return known.length === 0 ? [] : [{ at, value: colour === 'ok' ? Math.min(...known) : Math.max(...known) }];
  });
  const highest = Math.max(0, ...values.map(({ value }) => value));
  const [first = 0, last = 0] = [values[0]?.at, values.at(-1)?.at];
  if (values.length < 3 || highest === 0) return undefined;
  const points = values.map(({ at, value }) => `${at},${(10 - (9 * value) / highest).toFixed(1)}`).join(' ');
  return markup`<svg class="spark ${colour}" viewBox="${`${first} 0 ${last - first} 10.5`}" preserveAspectRatio="none" aria-hidden="true"><polygon points="${`${first},10 ${points} ${last},10`}"/><polyline points="${points}"/></svg>`;
}
