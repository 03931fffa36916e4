import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from 'vitest';
import { parse } from 'yaml';
import { runLinks } from '../../harness/observe/stack/links.ts';
import { portsFrom } from '../../harness/observe/stack/stack.ts';
import { closeNow, listen } from '../../runtime/listen.ts';
import { windtunnelHere } from '../testing/windtunnel.ts';
import { adviseAfterFailure } from './stack.ts';

const ROOT = join(import.meta.dirname, '..', '..', '..');
let folder: string;
beforeEach(() => void (folder = mkdtempSync(join(tmpdir(), 'windtunnel-stack-'))));
afterEach(() => rmSync(folder, { recursive: true, force: true }));

function stack(...args: string[]) {
  vi.stubEnv('WINDTUNNEL_STACK', join(folder, 'stack.json'));
  return windtunnelHere('stack', ...args);
}

type Services = Record<string, { image: string; ports: string[]; volumes?: string[]; environment?: Record<string, string> }>;
const servicesIn = (path: string) => (parse(readFileSync(path, 'utf8'), { merge: true }) as { services: Services }).services;

test('write makes three services on loopback, with every dashboard and none of our nodes', async () => {
  expect(await stack('write', '--port', '21000')).toMatchObject({ code: 0, err: '' });
  const written = join(folder, 'stack');
  const services = servicesIn(join(written, 'compose.yaml'));
  expect(Object.keys(services)).toEqual(['prometheus', 'grafana', 'jaeger']);
  expect(Object.values(services).flatMap(({ ports }) => ports)).toEqual(
    ['21001:9090', '21000:3000', '21002:16686', '21003:4318'].map((ports) => `127.0.0.1:${ports}`),
  );
  const ofCheckout = servicesIn(join(ROOT, 'docker-compose.yml'));
  for (const [name, { image, volumes = [] }] of Object.entries(services)) {
    expect(image).toBe(ofCheckout[name]?.image);
    for (const volume of volumes.filter((each) => each.startsWith('./')))
      expect(statSync(join(written, volume.split(':')[0] ?? '')).mode & 0o777).toBe(0o755);
  }
  const dashboards = readdirSync(join(written, 'grafana', 'dashboards'));
  expect(dashboards).toEqual(readdirSync(join(ROOT, 'dashboards', 'grafana', 'dashboards')));
  expect(dashboards).toContain(
    services['grafana']?.environment?.['GF_DASHBOARDS_DEFAULT_HOME_DASHBOARD_PATH']?.split('/').at(-1),
  );
});

test("a run's links name dashboards and variables that exist", () => {
  const links = runLinks({ folder, ports: portsFrom(21_000) }, { grafana: true, jaeger: true, prometheus: true }, 'r1', {
    fromMs: 9_000,
    toMs: 20_000,
  });
  expect(links.map(([, url]) => url)).toEqual([
    'http://127.0.0.1:21000/d/windtunnel-home?var-run=r1&from=4000&to=25000',
    'http://127.0.0.1:21000/d/windtunnel-compare?var-head=r1&from=4000&to=25000',
  ]);
  for (const [, url] of links) {
    const [, name, variable] = /windtunnel-(\w+)\?var-(\w+)/.exec(url) ?? [];
    expect(JSON.parse(readFileSync(join(ROOT, 'dashboards', 'grafana', 'dashboards', `${name}.json`), 'utf8'))).toMatchObject({
      uid: `windtunnel-${name}`,
      templating: { list: expect.arrayContaining([expect.objectContaining({ name: variable })]) },
    });
  }
});

test("a second write keeps folder and ports, and a user's own folder is refused", async () => {
  await stack('write', join(folder, 'my stack'), '--port', '21000');
  rmSync(join(folder, 'my stack', 'prometheus'), { recursive: true });
  expect((await stack('write')).code).toBe(0);
  expect(existsSync(join(folder, 'my stack', 'prometheus'))).toBe(true);
  expect(readFileSync(join(folder, 'my stack', 'compose.yaml'), 'utf8')).toContain('127.0.0.1:21000:3000');
  mkdirSync(join(folder, 'project'));
  writeFileSync(join(folder, 'project', 'compose.yaml'), 'mine');
  expect(await stack('write', join(folder, 'project'))).toMatchObject({
    code: 1,
    err: expect.stringContaining('already has files that windtunnel stack did not write'),
  });
  expect(readFileSync(join(folder, 'project', 'compose.yaml'), 'utf8')).toBe('mine');
});

test('another Prometheus on its port is not the stack', async () => {
  const server = createServer((_, response) => response.end('{"status":"success","data":{"yaml":"global: {}"}}'));
  onTestFinished(() => closeNow(server));
  await stack('write', '--port', String((await listen(server)) - 1));
  expect(await stack('status')).toMatchObject({ code: 1, err: expect.stringContaining('the stack does not respond') });
});

test('mistakes are named', async () => {
  expect((await stack('stauts')).err).toContain("did you mean 'status'?");
  expect((await stack('down')).err).toContain('there is no stack yet');
  expect((await stack('down', 'here')).err).toContain('takes neither a folder nor --port');
  writeFileSync(join(folder, 'stack.json'), '{}');
  expect((await stack('status')).err).toContain(
    'stack.json is not a valid description of a monitoring stack: it lacks the folder or the ports',
  );
});

test('only a failed start gets advice on the registry, the ports and programs of your own', () => {
  expect(adviseAfterFailure('up')).toMatch(/registry.*--port.*--push-metrics.*--traces otlp=/s);
  expect(adviseAfterFailure('down')).not.toMatch(/registry|--port/);
});
