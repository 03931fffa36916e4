// Reads from the kernel how many datagrams this machine dropped because the listener was too slow.

import { readFile } from 'node:fs/promises';

/** Maximum spans in one datagram, which limits the loss if one is dropped. */
export const SPANS_IN_DATAGRAM = 8;
import { sum } from '../runtime/sum.ts';

const TABLES = ['/proc/net/udp', '/proc/net/udp6'];

/** Returns the number of dropped datagrams since the listener at `port` started. 0 if there is no listener, or not on Linux. */
export async function droppedDatagrams(port: number): Promise<number> {
  const texts = await Promise.all(TABLES.map((path) => readFile(path, 'utf8').catch(() => '')));
  return sum(texts, (text) => dropsIn(text, port));
}

/**
 * @param table has the columns 'sl', local address (hexadecimal ADDRESS:PORT), and more; 'drops' is
 *   the last
 */
export function dropsIn(table: string, port: number): number {
  const ending = `:${port.toString(16).toUpperCase().padStart(4, '0')}`;
  return table
    .split('\n')
    .slice(1)
    .map((line) => line.trim().split(/\s+/))
    .filter(([, local]) => local?.endsWith(ending) === true)
    .reduce((sum, columns) => sum + Number(columns.at(-1)), 0);
}
