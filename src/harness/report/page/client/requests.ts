// Draws requests as dots that link to their traces.

import type Plot from 'uplot';
import type { ChartData, ChartRequest, Shown } from './chart-data.ts';
import { showTarget } from './targets.ts';

export interface Dots {
  /** Moves the dots to their places on the current scales. */
  readonly place: (plot: Plot) => void;
  /** Opens the slowest request near a point of the chart. Returns false if there is none. */
  readonly open: (at: number) => boolean;
}

export function createDots(shown: Shown<ChartData>): Dots {
  const { requests = [] } = shown.data;
  const dots = requests.map((request) => ({ request, link: linkTo(request) }));
  return {
    place(plot) {
      if (dots[0]?.link.parentElement !== plot.over) plot.over.append(...dots.map(({ link }) => link));
      const { clientWidth, clientHeight } = plot.over;
      for (const { request, link } of dots) {
        const left = plot.valToPos(request.at, 'x');
        // Values beyond the scale are drawn at its edge.
        const top = Math.min(clientHeight, Math.max(0, plot.valToPos(request.value, 'y')));
        link.hidden = left < 0 || left > clientWidth;
        link.style.translate = `${left}px ${top}px`;
      }
    },
    open(at) {
      const { at: all } = shown.data;
      const x = all[at] as number;
      const isHere = (request: ChartRequest) => all.every((other) => Math.abs(request.at - x) <= Math.abs(request.at - other));
      const slowest = requests.filter(isHere).toSorted((a, b) => b.value - a.value)[0];
      if (slowest !== undefined) showTarget(`trace-${slowest.trace}`);
      return slowest !== undefined;
    },
  };
}

/** Creates the dot that links to a request's trace. The Tab key skips it, because the chart's own keys open traces. */
function linkTo({ trace, label, hasFailed }: ChartRequest): HTMLAnchorElement {
  const link = document.createElement('a');
  link.className = hasFailed === true ? 'dot bad' : 'dot';
  link.href = `#trace-${trace}`;
  link.title = label;
  link.ariaLabel = label;
  link.tabIndex = -1;
  return link;
}
