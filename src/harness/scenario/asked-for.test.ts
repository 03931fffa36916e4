import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import type { Readable } from 'node:stream';
import { expect, onTestFinished, test } from 'vitest';
import { validateScenario } from './validate.ts';
import { askedFor } from './asked-for.ts';
import { external, type ExternalOptions, type ValidExternal } from '../systems/kinds/external/options.ts';
import { metricsOf } from '../systems/kinds/external/external.ts';
import { isOwnNodeHere } from '../systems/kinds/external/own-node-here.ts';
import { onLinux } from '../../runtime/testing/loud-skips.ts';

const services = { db: ['db:1'], api: ['api:1'] };
const ours = { endpoints: ['n1:1'], httpEndpoints: ['n1:2'] };
const [HTTP, CHECKED] = [{ kind: 'http', url: '/' }, { kind: 'registers' }];
const THRESHOLD = { 'metric{name:errors_total}': ['count==0'] };

test.each<[string, ExternalOptions, object, object, boolean, string[]]>([
  ['nothing of a service', { services }, HTTP, {}, false, []],
  ['nothing of gRPC servers', ours, HTTP, {}, false, []],
  ['metrics for a threshold', { services }, HTTP, THRESHOLD, false, ['api:1/metrics']],
  ['the named metrics', { services, metrics: { db: '/stats' } }, HTTP, {}, false, ['db:1/stats']],
  ['the metrics of the last service', { services, metrics: '/stats' }, HTTP, {}, false, ['api:1/stats']],
  ['everything of our nodes, if a workload needs them', ours, CHECKED, {}, true, ['n1:2/metrics']],
  ['everything of our nodes, if they are named', { ...ours, protocol: 'windtunnel' }, HTTP, {}, true, ['n1:2/metrics']],
  ['nothing of a service beside our nodes', { services, endpoints: ['n1:1'] }, CHECKED, {}, true, []],
])('a run asks %s', (_, options, workload, thresholds, asksForSpans, scraped) => {
  const load = { executor: 'constant-vus', vus: 1, duration: '10s', workload };
  const scenario = validateScenario(
    { name: 'a', description: 'A.', system: external(options), loads: { load }, thresholds },
    'a',
  );
  const asked = askedFor(scenario);
  const metrics = metricsOf(scenario.system as ValidExternal, asked);
  expect([asked.protocol, metrics.map(({ endpoint, path = '/metrics' }) => `${endpoint}${path}`)]).toEqual([
    asksForSpans,
    scraped,
  ]);
});

test.runIf(onLinux('knowing a node by its command line'))('a node of this machine is known by its command line', async () => {
  const program =
    "const server = require('node:net').createServer().listen(0, '127.0.0.1', () => console.log(`${server.address().port}`))";
  const listen = async (...args: string[]): Promise<string> => {
    const child: ChildProcess = spawn(process.execPath, ['--eval', program, ...args]);
    onTestFinished(() => void child.kill());
    return `127.0.0.1:${Number(await once(child.stdout as Readable, 'data'))}`;
  };
  const addresses = await Promise.all([listen('bin/windtunnel.js', 'node', 'n1'), listen('server.js')]);
  expect(addresses.map(isOwnNodeHere)).toEqual([true, false]);
});
