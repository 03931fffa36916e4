// Refuses a generator's connections to servers outside the run. Like `followMovedPorts`, it wraps `Socket.prototype.connect`.

import { lookup } from 'node:dns';
import { isIP, type LookupFunction, Socket } from 'node:net';
import { realPath } from '../../../runtime/real-path.ts';
import { type Boundary, type Destination, isOutside, nameDestination } from '../../systems/outside/boundary.ts';
import { parseConnectOptions } from './moved-ports.ts';

/** Acts on this thread, until the result is disposed. Call this before `followMovedPorts`, so that it sees the final addresses. */
export function refuseOutsideConnections(boundary: Boundary, onRefusal: (address: string) => void): Disposable {
  const original = Reflect.get(Socket.prototype, 'connect') as (this: Socket, ...args: unknown[]) => Socket;
  Socket.prototype.connect = function connect(this: Socket, ...given: unknown[]): Socket {
    const args: unknown[] = Array.isArray(given[0]) ? given[0] : given;
    const options = parseConnectOptions(args);
    const host = options.host || 'localhost';
    const port = Number(options.port);
    const destination: Destination = options.path ? realPath(options.path) : { host: host.toLowerCase(), port };
    if (!isOutside(boundary, destination)) return original.apply(this, given);

    const refuse = (): Error => {
      const address = nameDestination(boundary, destination);
      onRefusal(address);
      return Object.assign(new Error(`connect ECONNREFUSED ${address}, which is outside the run`), { code: 'ECONNREFUSED' });
    };
    // A failed look-up takes Node's own path for errors, which every client expects.
    const refuseAtOnce: LookupFunction = (_name, _options, done) => process.nextTick(done, refuse(), '');
    // Any name may lead to the run's own services.
    const refuseIfOutside: LookupFunction = (name, wanted, done) =>
      (options.lookup ?? lookup)(name, wanted, (error, found, family) => {
        const hosts = error ? [] : typeof found === 'string' ? [found] : found.map(({ address }) => address);
        done(hosts.some((each) => isOutside(boundary, { host: each, port })) ? refuse() : error, found, family);
      });
    const isName = !options.path && isIP(host) === 0;
    const guarded = isName ? { ...options, lookup: refuseIfOutside } : { host: 'localhost', port: 1, lookup: refuseAtOnce };
    return original.apply(this, [guarded, ...args.filter((each) => typeof each === 'function')]);
  };
  return {
    [Symbol.dispose]() {
      Socket.prototype.connect = original;
    },
  };
}
