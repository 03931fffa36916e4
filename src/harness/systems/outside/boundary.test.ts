import { expect, test } from 'vitest';
import { allowsAll, readAllowedServers } from './allowed-servers.ts';
import { type Boundary, isOutside, nameDestination } from './boundary.ts';

const makeBoundary = (allowed = ''): Boundary => ({
  machine: ['172.30.0.1'],
  gateways: ['172.30.0.1'],
  ports: [4318],
  paths: ['/run/own.sock'],
  subnets: ['172.30.0.0/16', '2001:db8:1::/64', '203.0.113.9'],
  allowed: readAllowedServers(allowed),
});

test.for<[string, number, string, boolean]>([
  ['172.30.0.5', 5432, '', false],
  ['2001:db8:1::5', 5432, '', false],
  ['203.0.113.9', 1, '', false],
  ['172.30.0.1', 4318, '', false],
  ['127.0.0.1', 4318, '', false],
  ['198.51.100.1', 53, '', false],
  ['172.30.0.1', 5432, '', true],
  ['127.0.0.1', 5432, '', true],
  ['198.51.100.1', 4318, '', true],
  ['2001:db8:2::5', 5432, '', true],
  ['2001:db8:2::5', 5432, '[2001:db8:2::5]:5432', false],
  ['172.30.0.1', 5432, 'host.docker.internal:5432', false],
  ['198.51.100.1', 5432, 'localhost:5432', true],
  ['198.51.100.1', 5432, '198.51.100.1', false],
  ['198.51.100.1', 5432, '198.51.100.1:80, *:443, /run/a.sock', true],
  ['198.51.100.1', 443, '198.51.100.1:80, *:443', false],
  ['db.example.com', 5432, 'DB.example.com', false],
])("%s:%d with '%s' allowed is outside: %s", ([host, port, allowed, expected]) => {
  expect(isOutside(makeBoundary(allowed), { host, port })).toBe(expected);
});

test("a Unix socket is outside unless it is the run's own, or allowed", () => {
  const paths = ['/run/own.sock', '/run/allowed.sock', '/run/other.sock'];
  expect(paths.filter((path) => isOutside(makeBoundary('/run/allowed.sock,*:80'), path))).toEqual(['/run/other.sock']);
});

test.for(['172.30.0.1', '::1', '198.51.100.1', '2001:db8:2::5'])('the name that is shown for %s allows it', (host) => {
  const name = nameDestination(makeBoundary(), { host, port: 25 });
  expect(name).not.toContain('172.30');
  expect(isOutside(makeBoundary(name), { host, port: 25 })).toBe(false);
});

test.for(['https://api.example.com', '5432', 'db:0', 'db:70000', '10.0.0.0/8', '*.example.com', '1.2.3', 'a; flush ruleset'])(
  "'%s' is refused with the forms that work",
  (entry) => expect(() => readAllowedServers(entry)).toThrow('take HOST, HOST:PORT'),
);

test("only 'all' allows all servers", () => {
  expect(['', '*:443', 'db', 'db,all'].map((text) => allowsAll(readAllowedServers(text)))).toEqual([false, false, false, true]);
});
