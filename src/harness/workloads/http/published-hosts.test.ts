import { expect, test } from 'vitest';
import { Outgoing } from './outgoing.ts';
import { keepPublishedHosts } from './published-hosts.ts';

const ORIGIN = 'http://127.0.0.1:4000';
const send = (origin, headers = {}) => new Outgoing({ method: 'GET', transport: {}, origin, path: '/', headers }).text;

test('a request to a moved port names the published one, unless it has a host of its own', () => {
  {
    using _ = keepPublishedHosts({ 8080: '127.0.0.1:4000', 80: '127.0.0.1:4001' });
    const requests = [
      send(ORIGIN),
      send('http://127.0.0.1:4001'),
      send('http://127.0.0.1:4002'),
      send(ORIGIN, { Host: 'shop.test' }),
    ];
    expect(requests.map(({ host }) => host)).toEqual(['localhost:8080', 'localhost', '127.0.0.1:4002', 'shop.test']);
    expect(send(ORIGIN, { origin: ORIGIN, referer: `${ORIGIN}1/a` }).head).toContain(
      `origin: http://localhost:8080\r\nreferer: ${ORIGIN}1/a`,
    );
  }
  expect(send(ORIGIN).host).toBe('127.0.0.1:4000');
});
