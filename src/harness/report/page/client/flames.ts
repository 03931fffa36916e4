// Draws the flame graphs of profiles with d3-flame-graph. Only pages with a profile contain this script.

import { formatLatency, formatShare } from '../../../../runtime/numbers.ts';
import type { FlameData } from './chart-data.ts';

interface Frame {
  readonly name: string;
  readonly place: string;
  /** Milliseconds in this function and the functions that it calls. */
  readonly value: number;
  /** The same in BASE, in a differential graph. */
  baseMs?: number | undefined;
  readonly isLibrary?: boolean | undefined;
  readonly children: Frame[];
}

type Setting<Value> = (value: Value) => FlameGraph;
type OfFrame = (node: { readonly data: Frame }) => string;

interface FlameGraph extends Record<'width' | 'cellHeight' | 'minFrameSize' | 'transitionDuration', Setting<number>> {
  (selection: unknown): void;
  readonly inverted: Setting<boolean>;
  readonly label: Setting<OfFrame>;
  readonly setColorMapper: Setting<OfFrame>;
  readonly setDetailsElement: Setting<Element | null>;
}

declare const flamegraph: () => FlameGraph;
declare const d3: { select(element: Element): { datum(root: Frame): unknown } };

const ROW_PIXELS = 20;
/** Files of runtimes and libraries. */
const LIBRARY_FILE = /^$|^node:|^<|node_modules\/|\/pkg\/mod\/|@v\d|vendor\//;
/** The packages of Go's standard library that profiles are likely to show. */
const GO_FUNCTION =
  /^(runtime|syscall|internal|net|io|os|bufio|bytes|strings|strconv|sort|slices|maps|sync|time|fmt|log|math|hash|reflect|regexp|context|errors|unicode|encoding|compress|crypto|database|html|text|mime|path)[./]/;

/** The window width at which each flame graph was last drawn. */
const widths = new WeakMap<Element, number>();

drawAll();
addEventListener('resize', drawAll);
// Redraw when the page changes: a live page gets its profiles at the end of a scenario, and each update empties the elements of
// the flame graphs.
new MutationObserver(drawAll).observe(document.body, { childList: true, subtree: true });

function drawAll(): void {
  for (const place of document.querySelectorAll<HTMLElement>('[data-flames]')) {
    if (place.hasChildNodes() && widths.get(place) === innerWidth) continue;
    widths.set(place, innerWidth);
    draw(place, JSON.parse(place.dataset['flames'] ?? '') as FlameData, place.clientWidth);
  }
}

function draw(place: HTMLElement, data: FlameData, width: number): void {
  const graph = flamegraph()
    .width(width)
    .cellHeight(ROW_PIXELS)
    .minFrameSize(2)
    .transitionDuration(0)
    .inverted(true)
    .label(({ data: frame }) => `${frame.name}  ${describeTime(frame, data.busyMs)}  ${frame.place}`)
    .setColorMapper(({ data: frame }) =>
      frame.baseMs === undefined ? colourOf(frame) : colourChange(frame.value - frame.baseMs, data.busyMs),
    )
    .setDetailsElement(place.nextElementSibling);
  place.replaceChildren();
  graph(d3.select(place).datum(treeOf(data)));
}

function treeOf({ name, busyMs, functions, stacks }: FlameData): Frame {
  const root: Frame = { name, place: '', value: busyMs, children: [] };
  const frames: Frame[] = [];
  for (const [caller, called, value, baseMs] of stacks) {
    const [own = '', place = '', isLibrary] = functions[called] ?? [];
    const frame = { name: own, place, value, baseMs, isLibrary, children: [] };
    (frames[caller] ?? root).children.push(frame);
    frames.push(frame);
    if (caller === -1 && baseMs !== undefined) root.baseMs = (root.baseMs ?? 0) + baseMs;
  }
  return root;
}

/**
 * The service's own code gets warm colours, and all other code gets cool colours. The shade varies with the function's name, so
 * that neighbouring frames can be told apart.
 */
function colourOf({ name, place, isLibrary = false }: Frame): string {
  const shade = (name.length * 7 + name.charCodeAt(name.length - 1)) % 12;
  return isLibrary || LIBRARY_FILE.test(place) || (/\.(go|s)(:|$)/.test(place) && GO_FUNCTION.test(name))
    ? `hsl(210 30% ${72 + shade}%)`
    : `hsl(${22 + 2 * shade} 95% 68%)`;
}

/** The colour deepens with the change's share of the whole time. */
function colourChange(gainMs: number, busyMs: number): string {
  const strength = Math.sqrt(Math.min(1, Math.abs(gainMs) / busyMs));
  return `hsl(${gainMs > 0 ? 4 : 215} ${95 * strength}% ${86 - 16 * strength}%)`;
}

function describeTime({ value, baseMs }: Frame, busyMs: number): string {
  return baseMs === undefined ? formatShare(value / busyMs) : `${formatLatency(baseMs)} → ${formatLatency(value)}`;
}
