// Draws docs/performance.svg from a result: a column for each thing that varies, a row for each figure.

import { type Contest, medianIn, type PeersResult } from './result.ts';

const PANEL = { width: 240, height: 180, left: 70, top: 75, across: 310, down: 265 };

const FIGURES = [
  { figure: 'perSecond', title: 'Operations per second' },
  { figure: 'processorUs', title: 'CPU time of all nodes per operation, µs' },
] as const;

const SERIES = ['windtunnel', 'etcd'].flatMap((peer) =>
  ['write', 'read'].map((operation) => {
    const colour = operation === 'write' ? '#d55e00' : '#0072b2';
    const stroke = `fill="none" stroke="${colour}" stroke-width="2"${peer === 'etcd' ? ' stroke-dasharray="5 4"' : ''}`;
    return { peer, operation, colour, stroke };
  }),
);

interface Column {
  readonly title: string;
  /** Undefined for a contest that the column does not show. */
  readonly xOf: (contest: Contest) => number | undefined;
}

export function speedPlot({ contests }: PeersResult): string {
  const stores = contests.filter(({ operation }) => operation === 'read' || operation === 'write');
  const clients = stores.find(({ valueBytes }) => valueBytes !== undefined)?.n;
  const columns: readonly Column[] = [
    { title: 'clients', xOf: ({ n, valueBytes, nodes }) => ((valueBytes ?? nodes) === undefined ? n : undefined) },
    { title: `bytes of a value, with ${clients} clients`, xOf: ({ valueBytes }) => valueBytes },
    {
      title: `nodes, with ${clients} clients`,
      xOf: ({ n, valueBytes, nodes = 3 }) => (n === clients && valueBytes === undefined ? nodes : undefined),
    },
  ];
  return [
    '<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 960 575" font-family="sans-serif" font-size="13">',
    '<rect width="960" height="575" fill="#fff"/>',
    ...SERIES.map(
      ({ peer, operation, stroke }, at) =>
        `<path d="M${20 + at * 180} 20h28" ${stroke}/>${text(54 + at * 180, 24, 'start', `${peer} ${operation}s`)}`,
    ),
    text(940, 24, 'end', 'all axes are logarithmic'),
    ...FIGURES.flatMap(({ figure, title }, row) => [
      `<g font-weight="bold">${text(20, PANEL.top - 18 + row * PANEL.down, 'start', title)}</g>`,
      ...columns.flatMap((column, at) => [
        `<g transform="translate(${PANEL.left + at * PANEL.across} ${PANEL.top + row * PANEL.down})">`,
        ...panel(stores, column, figure),
        '</g>',
      ]),
    ]),
    '</svg>\n',
  ].join('\n');
}

function panel(contests: readonly Contest[], { title, xOf }: Column, figure: (typeof FIGURES)[number]['figure']): string[] {
  const { width, height } = PANEL;
  const valueOf = (contest: Contest | undefined, peer: string) => medianIn(contest, peer, (one) => one[figure]);
  const xs = [...new Set(contests.flatMap((contest) => xOf(contest) ?? []))].sort((a, b) => a - b);
  // The panels of a row share their scale.
  const ys = decadesAround(contests.flatMap((contest) => contest.peers.map(({ peer }) => valueOf(contest, peer))));
  const [left, up] = [scale(xs, width), scale(ys, height)];
  return [
    ...ys.map(
      (y) =>
        `<path d="M0 ${height - up(y)}h${width}" stroke="#ddd"/>${text(-8, height - up(y) + 4, 'end', y.toLocaleString('en-US'))}`,
    ),
    ...xs.map((x) => text(left(x), height + 18, 'middle', x.toLocaleString('en-US'))),
    text(width / 2, height + 38, 'middle', title),
    ...SERIES.flatMap(({ peer, operation, colour, stroke }) => {
      const points = xs.flatMap((x) => {
        const y = valueOf(
          contests.find((contest) => contest.operation === operation && xOf(contest) === x),
          peer,
        );
        return y > 0 ? [[left(x), height - up(y)]] : [];
      });
      if (points.length < 2) return [];
      return [
        `<polyline points="${points.join(' ')}" ${stroke}/>`,
        ...points.map(([x, y]) => `<circle cx="${x}" cy="${y}" r="3" fill="${colour}"/>`),
      ];
    }),
  ];
}

function decadesAround(values: readonly number[]): number[] {
  const powers = values.filter((value) => value > 0).map(Math.log10);
  const lowest = Math.floor(Math.min(...powers));
  return Array.from({ length: Math.ceil(Math.max(...powers)) - lowest + 1 }, (_, at) => 10 ** (lowest + at));
}

/** Maps the range of the ticks to whole pixels from 0 to `length`, logarithmically. */
function scale(ticks: readonly number[], length: number): (value: number) => number {
  const [low, high] = [Math.min(...ticks), Math.max(...ticks)];
  return (value) => (low === high ? length / 2 : Math.round((length * Math.log(value / low)) / Math.log(high / low)));
}

function text(x: number, y: number, anchor: string, words: string): string {
  return `<text x="${x}" y="${y}" text-anchor="${anchor}">${words}</text>`;
}
