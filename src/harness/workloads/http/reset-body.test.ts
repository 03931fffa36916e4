// A body without a length is complete only if its connection closes without an error (RFC 9112, section 8).

import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { join } from 'node:path';
import { TLSSocket } from 'node:tls';
import { describe, expect, onTestFinished, test } from 'vitest';
import { known } from '../../../runtime/assert.ts';
import { systemClock } from '../../../runtime/clock.ts';
import { clientsOptions } from '../clients/options.ts';
import type { Answer } from '../operation.ts';
import { driverOf } from '../testing/driver-of.ts';
import { flowOf } from '../testing/flow-of.ts';
import { sendOnce } from '../testing/servers.ts';
import { scenarioOf } from '../../load/users/testing/fake-server.ts';

const pem = readFileSync(join(import.meta.dirname, '../testing/server.pem'));
const tls = { insecure: true };

type Ending = (socket: Socket, tcp: Socket) => void;

async function serve(scheme: string, end: Ending): Promise<string> {
  const server = createServer((tcp) => {
    const socket = scheme === 'https' ? new TLSSocket(tcp, { isServer: true, cert: pem, key: pem }) : tcp;
    socket.on('error', () => {});
    socket.once('data', () => socket.write('HTTP/1.1 200 OK\r\nconnection: close\r\n\r\nthe first half', () => end(socket, tcp)));
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  onTestFinished(() => void server.close());
  return `${scheme}://127.0.0.1:${(server.address() as AddressInfo).port}/`;
}

async function withAutocannon(url: string): Promise<Answer | undefined> {
  const workload = { kind: 'http', url } as const;
  const { a: load } = scenarioOf({ a: { executor: 'autocannon', connections: 1, duration: '1m', workload } }).loads;
  const driver = await driverOf(workload, { executor: 'autocannon' });
  onTestFinished(() => driver.close());
  let answer: Answer | undefined;
  const receivers = [(given: Answer) => void (answer = given)];
  await driver.saturate?.(known(load, 'the load'), () => receivers.pop(), new AbortController().signal);
  return answer;
}

const inFlow = (method: 'get' | 'stream') => async (url: string) =>
  (await flowOf(({ http }) => http[method](url), { clients: clientsOptions.parse({ http: { tls } }) })).as();

const CLIENTS = {
  'the http workload': (url: string) => sendOnce({ kind: 'http', url, ...(url.startsWith('https') && { tls }) }),
  'a flow': inFlow('get'),
  'a stream': inFlow('stream'),
};

describe.each(['http', 'https'])('over %s', (scheme) => {
  // autocannon has no option with which to trust the certificate.
  test.each(Object.entries({ ...CLIENTS, ...(scheme === 'http' && { autocannon: withAutocannon }) }))(
    '%s tells a reset from a close',
    async (_, send) => {
      const reset = { outcome: 'fail', code: 'ECONNRESET' };
      expect(await send(await serve(scheme, (socket) => socket.end()))).toMatchObject({ outcome: 'ok' });
      expect(
        await send(await serve(scheme, (_socket, tcp) => systemClock.schedule(5, () => tcp.resetAndDestroy()))),
      ).toMatchObject(reset);
      expect(await send(await serve(scheme, (_socket, tcp) => tcp.resetAndDestroy()))).toMatchObject(reset);
    },
  );
});
