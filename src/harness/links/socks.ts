// The server's side of SOCKS 5 (RFC 1928), without authentication, and only CONNECT with IPv4.

import type { Socket } from 'node:net';

const VERSION = 5;
const NO_AUTHENTICATION = 0;
const NO_ACCEPTABLE_METHOD = 0xff;
const CONNECT = 1;
const IPV4 = 1;
const REQUEST_BYTES = 10;

const SUCCEEDED = 0;
const HOST_UNREACHABLE = 4;
const CONNECTION_REFUSED = 5;
const COMMAND_NOT_SUPPORTED = 7;
const ADDRESS_TYPE_NOT_SUPPORTED = 8;

/**
 * Reads the client's destination, and calls `carry`. Reports success to the client before the connection to the member exists, as
 * a plain link (proxy) does. Refuses unsupported requests and unknown addresses.
 * @param dialler a socket that has not been read yet
 * @param find returns the route to an address, host:port, or 'refused' while its member is down
 */
export function acceptSocks<Route>(
  dialler: Socket,
  find: (address: string) => Route | 'refused' | undefined,
  carry: (route: Route) => void,
): void {
  let received = Buffer.alloc(0);
  let greeted = false;
  const refuse = (answer: Buffer) => {
    dialler.off('data', onData);
    dialler.end(answer);
    dialler.resume();
  };
  const onData = (bytes: Buffer) => {
    received = Buffer.concat([received, bytes]);
    if (!greeted) {
      const methods = received[1];
      if (methods === undefined || received.length < 2 + methods) return;
      const acceptable = received[0] === VERSION && received.subarray(2, 2 + methods).includes(NO_AUTHENTICATION);
      if (!acceptable) return refuse(Buffer.from([VERSION, NO_ACCEPTABLE_METHOD]));
      received = received.subarray(2 + methods);
      greeted = true;
      dialler.write(Buffer.from([VERSION, NO_AUTHENTICATION]));
    }
    if (received.length < REQUEST_BYTES) return;
    const { problem, address } = parseRequest(received);
    const route = find(address);
    if (problem !== undefined) return refuse(reply(problem));
    if (route === undefined) return refuse(reply(HOST_UNREACHABLE));
    if (route === 'refused') return refuse(reply(CONNECTION_REFUSED));
    dialler.off('data', onData);
    dialler.pause();
    if (received.length > REQUEST_BYTES) dialler.unshift(received.subarray(REQUEST_BYTES));
    dialler.write(reply(SUCCEEDED));
    carry(route);
  };
  dialler.on('data', onData);
  dialler.resume();
}

function parseRequest(bytes: Buffer): { readonly address: string; readonly problem?: number } {
  const address = `${[...bytes.subarray(4, 8)].join('.')}:${bytes.readUInt16BE(8)}`;
  if (bytes[1] !== CONNECT) return { address, problem: COMMAND_NOT_SUPPORTED };
  if (bytes[3] !== IPV4) return { address, problem: ADDRESS_TYPE_NOT_SUPPORTED };
  return { address };
}

/** Builds a SOCKS reply. Its address field is zero, because a CONNECT reply needs none. */
function reply(code: number): Buffer {
  return Buffer.from([VERSION, code, 0, IPV4, 0, 0, 0, 0, 0, 0]);
}
