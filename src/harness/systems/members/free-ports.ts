import { createServer, type Server } from 'node:net';
import type { Random } from '../../../runtime/random.ts';

/**
 * Lowest port to choose. The range lies below Linux's ephemeral ports, so that outgoing connections cannot take a chosen port.
 */
const LOWEST = 20_000;
const HIGHEST = 31_999;

/**
 * Returns distinct loopback ports that were free a moment ago. Be ready to retry with others,
 * because another process may still take one.
 */
export async function freePorts(count: number, random: Random): Promise<number[]> {
  const held: Server[] = [];
  const ports: number[] = [];
  for (let attempts = 0; ports.length < count; attempts++) {
    if (attempts > 1_000)
      throw new Error(`found only ${ports.length} of ${count} free ports from ${LOWEST} to ${HIGHEST} on 127.0.0.1`);
    const port = random.integer(LOWEST, HIGHEST);
    const server = await hold(port);
    if (server === undefined) continue;
    held.push(server);
    ports.push(port);
  }
  await Promise.all(held.map((server) => new Promise((resolve) => server.close(resolve))));
  return ports;
}

function hold(port: number): Promise<Server | undefined> {
  return new Promise((resolve) => {
    const server = createServer();
    server.once('error', () => resolve(undefined));
    server.listen(port, '127.0.0.1', () => resolve(server));
  });
}

export async function isFree(port: number): Promise<boolean> {
  const server = await hold(port);
  if (server === undefined) return false;
  await new Promise((resolve) => server.close(resolve));
  return true;
}
