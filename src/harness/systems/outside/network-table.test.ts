import { expect, test } from 'vitest';
import { ClosedConnections } from './closed-connections.ts';
import { NetworkTable } from './network-table.ts';
import { parseLsof } from './process-sockets.ts';

const hex = (port: number): string => port.toString(16).padStart(4, '0').toUpperCase();
const row = (local: number, remote: number, state: string, inode: number): string =>
  `0: 02001EAC:${hex(local)} 016433C6:${hex(remote)} ${state} 0:0 0:0 0 0 0 ${inode}`;
const tableOf = (...rows: string[]): string[] => [['header', ...rows, ''].join('\n'), ''];

test('a download that has ended and a caller are no use of a server, but a later closed connection is', () => {
  const table = new NetworkTable();
  const atStart = [row(40_000, 0, '0A', 1), row(40_000, 50_000, '01', 2), row(41_000, 443, '06', 0)];
  expect(table.update(tableOf(...atStart))).toEqual({ listens: true, open: [], used: [] });
  const later = table.update(tableOf(...atStart, row(41_001, 25, '06', 0), row(41_002, 5432, '02', 3)));
  expect(later.open).toEqual([{ host: '198.51.100.1', port: 5432 }]);
  expect(later.used.map(({ port }) => port)).toEqual([25, 5432]);
});

test('the listing of lsof has listeners, IPv6, and IPv4 inside IPv6', () => {
  const sockets = parseLsof(
    'p7\nf3\nn*:80\nf4\nn[::1]:50000->[::1]:5432\nf5\nn[::127.0.0.1]:50001->[::ffff:127.0.0.1]:25\nn*:*\n',
  );
  expect(sockets.map(({ remote }) => remote)).toEqual([undefined, { host: '::1', port: 5432 }, { host: '127.0.0.1', port: 25 }]);
});

test('closed connections count only if they come with each request of a route, and never in a pause', () => {
  const rows = [row(8025, 0, '0A', 1)];
  const closed = new ClosedConnections(() => tableOf(...rows).join(''));
  const close = (port: number) => rows.push(row(41_000 + rows.length, port, '06', 0));
  const found = [1, 2, 3, 4].map((round) => {
    if (round === 2) close(443);
    closed.match(undefined);
    for (const port of [6379, 443, ...(round === 3 ? [] : [25])]) close(port);
    rows.push(row(8025, 42_000 + round, '06', 0));
    return closed.match('POST /orders').map(({ port }) => port);
  });
  expect(found).toEqual([[], [], [], [6379, 8025]]);
});
