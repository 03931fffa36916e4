// Tells the reader how to zoom a chart, and offers a way back.

import type Plot from 'uplot';

/** Returns the hook that keeps the hint up to date. @param zoomOut shows the whole axis in all charts of the group */
export function createZoomHint(
  place: HTMLElement,
  listPoints: () => readonly number[],
  zoomOut: () => void,
): (plot: Plot) => void {
  const hint = Object.assign(document.createElement('span'), { textContent: 'drag to zoom' });
  const reset = Object.assign(document.createElement('button'), { type: 'button', textContent: 'Reset zoom', hidden: true });
  reset.addEventListener('click', zoomOut);
  place.querySelector('.zoom')?.replaceChildren(hint, reset);
  return (plot) => {
    hint.hidden = isZoomed(plot, listPoints());
    reset.hidden = !hint.hidden;
  };
}

export function isZoomed({ scales }: Plot, points: readonly number[]): boolean {
  const { min = 0, max = 0 } = scales['x'] ?? {};
  return min > (points[0] as number) || max < (points.at(-1) as number);
}
