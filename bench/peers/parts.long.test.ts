import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { nightly } from '../../src/runtime/testing/nightly.ts';
import { measurePart } from './measure-parts.ts';
import { PARTS } from './parts.ts';

const names = Object.keys(PARTS);

test.each([...nightly(...names.slice(0, -1)), ...names.slice(-1)])(
  'the part "%s" sends the requests that it counts',
  async (name) => {
    const cookies: (string | undefined)[] = [];
    const server = createServer((request, response) => {
      cookies.push(request.headers.cookie);
      response.end('ok');
    }).listen(0, '127.0.0.1');
    onTestFinished(() => void server.close());
    await once(server, 'listening');

    const measured = await measurePart(name, `http://127.0.0.1:${(server.address() as AddressInfo).port}/`, 2, 100);

    expect(cookies.length).toBeGreaterThanOrEqual(200);
    expect(new Set(cookies).size).toBe(names.indexOf(name) < names.indexOf('cookies') ? 1 : 2);
    expect(measured.allocatedBytes).toBeGreaterThan(0);
  },
);
