// Draws the charts into the page. Everything else works without this script.

import type Plot from 'uplot';
import type { ChartData, HeatMap, PageData } from './chart-data.ts';
import { chartFigure, type Figure, heatMapFigure } from './figure.ts';
import { isInItsFolder, removeFileLinks } from './file-links.ts';
import { filterAgain, filterOnInput } from './filter.ts';
import { followRun } from './live.ts';
import { sortAgain, sortOnClick } from './sort.ts';
import { serveStatements } from './statements.ts';
import { followLinks } from './targets.ts';
import { onThemeChange } from './theme.ts';

const page = JSON.parse(document.getElementById('data')?.textContent ?? '') as PageData;
const figures = new Map<HTMLElement, Figure>();

if (!isInItsFolder(page.folder)) removeFileLinks();
drawAll(page);
followLinks();
showCulprits();
sortOnClick(filterAgain);
filterOnInput();
serveStatements();
if (page.isLive === true)
  followRun((data) => {
    drawAll(data);
    sortAgain();
    filterAgain();
  });
onThemeChange(() => figures.forEach(({ plot }) => plot.redraw()));

/** Scrolls each large drawing of a violation to the operation that fits into no order. */
function showCulprits(): void {
  for (const drawing of document.querySelectorAll('.drawing')) {
    const [frame, stuck] = [drawing.getBoundingClientRect(), drawing.querySelector('.stuck')?.getBoundingClientRect()];
    if (stuck === undefined) continue;
    const [right, down] = [Math.min(stuck.right - frame.right + 16, stuck.left - frame.left), stuck.bottom - frame.bottom + 16];
    drawing.scrollBy(Math.max(0, right), Math.max(0, down));
  }
}

/** Draws new charts and updates the others. */
function drawAll({ groups, charts, heatMaps }: PageData): void {
  for (const [place, { plot }] of figures) {
    if (place.isConnected) continue;
    plot.destroy();
    figures.delete(place);
  }
  for (const place of document.querySelectorAll<HTMLElement>('[data-chart], [data-heat]')) {
    const { chart, heat } = place.dataset;
    const data = chart !== undefined ? charts[Number(chart)] : heatMaps[Number(heat)];
    if (data === undefined) continue;
    const moments = data.group === undefined ? undefined : groups[data.group];
    const figure = figures.get(place);
    if (figure === undefined) draw(place, data, moments);
    else if (figure.update(data, moments)) fillNumbers(place, figure);
    else draw(anew(place, figure), data, moments);
  }
  document.documentElement.dataset['charts'] = String(figures.size);
}

function draw(place: HTMLElement, data: ChartData | HeatMap, moments: PageData['groups'][number] | undefined): void {
  const options = {
    place,
    moments,
    onZoom: (range: Parameters<Figure['zoom']>[0]) => {
      for (const [each, figure] of figures)
        if (each === place || (data.group !== undefined && figure.group === data.group)) figure.zoom(range);
    },
    onTime: (plot: Plot) => moveRoles(data.group, plot),
  };
  const figure = 'series' in data ? chartFigure(data, options) : heatMapFigure(data, options);
  figures.set(place, figure);
  place.querySelector('details.numbers')?.addEventListener('toggle', () => fillNumbers(place, figure));
  fillNumbers(place, figure);
}

/** Fills the table of a chart only while the table is unfolded, because it may have many rows. */
function fillNumbers(place: HTMLElement, figure: Figure): void {
  if (place.querySelector('details.numbers[open]')) place.querySelector('.scroll')?.replaceChildren(figure.table());
}

/** Destroys a chart whose series have changed, and returns a new, empty element to draw it in. */
function anew(place: HTMLElement, { plot }: Figure): HTMLElement {
  const hadFocus = place.querySelector('.plot') === document.activeElement;
  plot.destroy();
  figures.delete(place);
  const fresh = place.cloneNode(true) as HTMLElement;
  for (const drawn of fresh.querySelectorAll('.legend, .plot, .scroll')) drawn.replaceChildren();
  place.replaceWith(fresh);
  if (hadFocus) queueMicrotask(() => fresh.querySelector<HTMLElement>('.plot')?.focus({ preventScroll: true }));
  return fresh;
}

/** Shows the same time range in the role timeline as in the charts. */
function moveRoles(group: number | undefined, { scales }: Plot): void {
  const { min = 0, max = 0 } = scales['x'] ?? {};
  const drawing = document.querySelector(`[data-roles="${group}"]`);
  const height = drawing?.getAttribute('viewBox')?.split(' ')[3];
  if (max > min && height !== undefined) drawing?.setAttribute('viewBox', `${min} 0 ${max - min} ${height}`);
}
