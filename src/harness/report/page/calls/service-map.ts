// Draws the services, with an arrow from each to those that it calls.

import { formatLatency, formatRate, formatShare } from '../../../../runtime/numbers.ts';
import { fit } from '../../../../runtime/plain-text.ts';
import type { Dependency } from '../../../result/parts/calls.ts';
import { type Markup, markup } from '../html/markup.ts';

const BOX_WIDTH = 140;
const ARROW_WIDTH = 220;
const ROW_HEIGHT = 52;
const PADDING = 8;
const MAX_NAME = 17;

/** A box covers the rows of the services that it calls. */
interface Box {
  readonly service: string;
  readonly column: number;
  readonly row: number;
  readonly rows: number;
  readonly calledBy: Dependency | undefined;
  /** Whether the service has another box, which has its own calls. */
  readonly isRepeated: boolean;
}

export function serviceMap(dependencies: readonly Dependency[], durationMs: number): Markup {
  const boxes = layOut(dependencies);
  const width = Math.max(...boxes.map(({ column }) => column)) * (BOX_WIDTH + ARROW_WIDTH) + BOX_WIDTH + 2;
  const height = Math.max(...boxes.map(({ row, rows }) => row + rows)) * ROW_HEIGHT;
  const description = dependencies
    .map((each) => `${each.from} calls ${each.to}: ${labelsOf(each, durationMs).join(', ')}`)
    .join('. ');
  return markup`<div class="scroll" tabindex="0" role="region" aria-label="Map of the services"><svg class="service-map" role="img" aria-label="${description}" width="${width}" height="${height}">${boxes.map((box) => drawBox(box, durationMs))}</svg></div>`;
}

/** Lays the services out as trees, so that no arrows cross. A service with several callers gets a box for each. */
function layOut(dependencies: readonly Dependency[]): Box[] {
  const boxes: Box[] = [];
  const placed = new Set<string>();
  let nextRow = 0;
  const place = (service: string, column: number, calledBy?: Dependency): void => {
    const [row, isRepeated] = [nextRow, placed.has(service)];
    placed.add(service);
    if (!isRepeated) for (const each of dependencies) if (each.from === service) place(each.to, column + 1, each);
    nextRow = Math.max(nextRow, row + 1);
    boxes.push({ service, column, row, rows: nextRow - row, calledBy, isRepeated });
  };
  const isCalled = ({ from }: Dependency): number => Number(dependencies.some(({ to }) => to === from));
  for (const { from } of dependencies.toSorted((a, b) => isCalled(a) - isCalled(b) || b.calls - a.calls))
    if (!placed.has(from)) place(from, 0);
  return boxes;
}

function drawBox({ service, column, row, rows, calledBy, isRepeated }: Box, durationMs: number): Markup {
  const [x, y] = [1 + column * (BOX_WIDTH + ARROW_WIDTH), (row + rows / 2) * ROW_HEIGHT];
  const [above, below] = calledBy === undefined ? [] : labelsOf(calledBy, durationMs);
  const arrow =
    calledBy !== undefined &&
    markup`<g class="${calledBy.errors > 0 ? 'arrow failing' : 'arrow'}"><path d="${`M${x - ARROW_WIDTH} ${y}H${x - 1}m-7 -4l7 4l-7 4`}"/>
<text x="${x - ARROW_WIDTH / 2}" y="${y - 6}">${above}</text><text class="below" x="${x - ARROW_WIDTH / 2}" y="${y + 15}">${below}</text></g>`;
  return markup`${arrow}<g class="${isRepeated ? 'box repeated' : 'box'}"><title>${service}</title><rect x="${x}" y="${row * ROW_HEIGHT + PADDING}" width="${BOX_WIDTH}" height="${rows * ROW_HEIGHT - 2 * PADDING}" rx="6"/>
<text x="${x + BOX_WIDTH / 2}" y="${y + 4}">${fit(service, MAX_NAME)}</text></g>`;
}

/** Returns the texts above and below an arrow. */
function labelsOf({ calls, errors, meanMs, protocols, unread, unreadTraffic }: Dependency, durationMs: number): [string, string] {
  const perSecond = (count: number): string => formatRate((1_000 * count) / (durationMs || 1));
  const seen = unreadTraffic === undefined ? 'not seen' : `${perSecond(unreadTraffic.roundTrips)} round trips/s`;
  if (calls === 0) return unread === undefined ? ['no calls', ''] : [seen, unread.includes('tls') ? 'TLS' : 'unknown protocol'];
  const rate = `${perSecond(calls)} calls/s`;
  const failed = errors === 0 ? 'no errors' : `${formatShare(errors / calls)} failed`;
  return [
    meanMs === undefined ? rate : `${rate} · ${formatLatency(meanMs)} each`,
    `${unread ? 'partly seen' : protocols.join(', ')} · ${failed}`,
  ];
}
