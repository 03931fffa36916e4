// Keyboard control for a chart: arrow keys read out its points, plus and minus zoom.

import type Plot from 'uplot';

export const KEYS_HELP = 'Left and right arrows step through it, with Shift by ten; plus and minus zoom, Escape shows all of it.';

type Range = { readonly min: number; readonly max: number } | undefined;

export interface KeyboardOptions {
  readonly plot: Plot;
  readonly points: () => readonly number[];
  readonly describe: (at: number) => string;
  /** Moves up or down a row at a point, and returns its description. Only for heat maps. */
  readonly moveRow?: (at: number, by: 1 | -1) => string;
  /** Shows more about a point. Returns false if there is nothing. */
  readonly open?: (at: number) => boolean;
  readonly announce: (text: string) => void;
  /** Zooms to a range. Undefined shows everything. */
  readonly zoom: (range: Range) => void;
}

export function listenToKeys(element: HTMLElement, options: KeyboardOptions): void {
  const { plot, zoom, points, moveRow, open } = options;
  let at = -1;
  const here = () => points()[Math.max(0, at)] as number;
  const move = (to: number) => {
    at = Math.max(0, Math.min(points().length - 1, to));
    plot.setCursor({ left: plot.valToPos(here(), 'x'), top: Math.max(0, plot.cursor.top ?? 0) });
    options.announce(options.describe(at));
  };
  const turn = (by: 1 | -1) => {
    if (moveRow === undefined) return;
    at = Math.max(0, at);
    options.announce(moveRow(at, by));
  };
  element.addEventListener('keydown', (event) => {
    if (event.ctrlKey || event.metaKey || event.altKey) return;
    const step = event.shiftKey ? 10 : 1;
    const keys: Record<string, () => void> = {
      ArrowRight: () => move(at + step),
      ArrowLeft: () => move(at - step),
      ...(moveRow !== undefined && { ArrowUp: () => turn(1), ArrowDown: () => turn(-1) }),
      Home: () => move(0),
      End: () => move(points().length - 1),
      ...(open !== undefined && { Enter: () => open(Math.max(0, at)) || options.announce('No trace from this time was kept') }),
      '+': () => zoom(zoomed(plot, here(), 0.5)),
      '-': () => zoom(zoomed(plot, here(), 2)),
      Escape: () => zoom(undefined),
    };
    const key = keys[event.key];
    if (key === undefined) return;
    event.preventDefault();
    key();
  });
}

/** Returns the range after zooming. Undefined if it would show more than the whole chart. */
function zoomed(plot: Plot, around: number, factor: number): Range {
  const { min = 0, max = 0 } = plot.scales['x'] ?? {};
  const times = plot.data[0];
  const span = (max - min) * factor;
  if (span >= (times.at(-1) as number) - (times[0] as number)) return undefined;
  // Do not zoom in further if fewer than three points would be visible.
  if (span < 3 * ((times[1] as number) - (times[0] as number))) return { min, max };
  return { min: around - span / 2, max: around + span / 2 };
}
