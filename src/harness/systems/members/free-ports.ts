import { createServer, type ListenOptions, type Server } from 'node:net';
import type { Random } from '../../../runtime/random.ts';

/**
 * Lowest port to choose. The range lies below Linux's ephemeral ports, so that outgoing connections cannot take a chosen port.
 */
const LOWEST = 20_000;
const HIGHEST = 31_999;

/**
 * A port is unused before its member starts, and while a fault keeps the member down. A reservation
 * stops other runs on this machine from choosing the port then. It is an abstract Unix socket named
 * after the port, which Linux removes when this process ends. Other systems have no reservations.
 */
const reservations = new Map<number, Server>();

/**
 * Returns distinct free loopback ports, and reserves them until `releasePorts` or the end of this
 * process. Be ready to retry with others, because programs other than Windtunnel ignore reservations.
 */
export async function freePorts(count: number, random: Random): Promise<number[]> {
  const ports: number[] = [];
  for (let attempts = 0; ports.length < count; attempts++) {
    if (attempts > 1_000) {
      releasePorts(ports);
      throw new Error(
        `found only ${ports.length} of ${count} free ports from ${LOWEST} to ${HIGHEST} on 127.0.0.1. Stop other runs or programs that use these ports, and run again`,
      );
    }
    const port = random.integer(LOWEST, HIGHEST);
    if (!ports.includes(port) && (await reservePort(port))) ports.push(port);
  }
  return ports;
}

/** Reserves the port and returns true, unless it is reserved or in use. */
export async function reservePort(port: number): Promise<boolean> {
  if (process.platform === 'linux') {
    try {
      reservations.set(port, (await listen({ path: `\0windtunnel-port-${port}` })).unref());
    } catch (error) {
      // A sandbox may forbid abstract sockets. The port is then used without a reservation.
      if ((error as NodeJS.ErrnoException).code === 'EADDRINUSE') return false;
    }
  }
  // The test binds the port for a moment, so it must not run while the port is reserved for another run.
  if (await isFree(port)) return true;
  releasePorts([port]);
  return false;
}

export function releasePorts(ports: readonly number[]): void {
  for (const port of ports) {
    reservations.get(port)?.close();
    reservations.delete(port);
  }
}

export async function isFree(port: number): Promise<boolean> {
  const server = await listen({ port, host: '127.0.0.1' }).catch(() => undefined);
  if (server === undefined) return false;
  await new Promise((resolve) => server.close(resolve));
  return true;
}

function listen(address: ListenOptions): Promise<Server> {
  return new Promise((resolve, reject) => {
    const server = createServer((socket) => socket.destroy());
    server.on('error', reject);
    server.listen(address, () => resolve(server));
  });
}
