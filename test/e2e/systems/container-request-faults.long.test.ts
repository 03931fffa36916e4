// Faults on requests between containers, checked against the logs of the containers.
// @module-tag nightly

import { globSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { start } from '../../../src/cli/testing/windtunnel.ts';
import { leftOf, whyNoCompose } from '../../../src/harness/systems/kinds/compose/testing/versions.ts';
import { baseImage } from '../../../src/harness/systems/testing/base-image.ts';

const image = await baseImage();
const problem = image.problem ?? whyNoCompose();
if (problem !== undefined) process.stderr.write(`\n!!! SKIPPED: no faults on requests between containers: ${problem}\n\n`);

const node = (source) => ({ image: image.name, command: ['node', '-e', `process.on('SIGTERM', process.exit); ${source}`] });
const pay = node(`http.createServer((_, response) => (console.log('charged'), response.end())).listen(81)`);
const api = node(`http.createServer(async (_, response) => {
  console.log('got', await fetch('http://pay:81/charges', { method: 'POST' }).then(({ status }) => status, () => 'nothing'));
  response.end();
}).listen(80)`);

test.skipIf(problem !== undefined).for([
  ['compose', 'compose()'],
  ['containers', `containers(${JSON.stringify({ pay: { ...pay, port: 81 }, api: { ...api, port: 80, after: ['pay'] } })})`],
])('the links of %s() answer and lose the requests that they count', { timeout: 240_000 }, async ([kind, system]) => {
  const [cwd, name] = [mkdtempSync(join(tmpdir(), 'windtunnel-requests-')), `${kind}${process.pid}`];
  onTestFinished(() => rmSync(cwd, { recursive: true, force: true }));
  const services = { pay: { ...pay, expose: [81] }, api: { ...api, ports: ['80'] } };
  writeFileSync(join(cwd, 'compose.yaml'), JSON.stringify({ services }));
  writeFileSync(
    join(cwd, 'shop.ts'),
    `import { ${kind}, defineScenario } from '@windtunnel/harness/scenario';
export default defineScenario({
  name: '${name}',
  description: 'The payment provider fails.',
  system: ${system},
  warmup: '0s',
  recovery: '1s',
  loads: { orders: { executor: 'constant-arrival-rate', rate: 10, duration: '12s', preAllocatedVUs: 120, workload: { kind: 'http', url: '/' } } },
  faults: [
    { kind: 'error-status', between: ['api', 'pay'], at: '3s', duration: '2s' },
    { kind: 'lost-response', between: ['api', 'pay'], at: '7s', duration: '2s' },
  ],
});`,
  );
  const running = start(['run', 'shop.ts', '--results', 'results'], { cwd });
  expect((await running.ended).code, running.out() + running.err()).toBe(0);

  const [path = ''] = globSync(join(cwd, 'results/*/run.json'));
  const [{ faults, links }] = JSON.parse(readFileSync(path, 'utf8')).scenarios;
  const count = (member, text) => readFileSync(join(dirname(path), name, `${member}.log`), 'utf8').split(text).length - 1;
  const [answered, lost] = [count('api', 'got 503'), count('api', 'got nothing')];
  expect(faults.map(({ proof }) => proof.proven)).toEqual([true, true]);
  expect(links.find(({ from }) => from === 'api').routes).toMatchObject([
    { route: 'POST /charges', calls: count('pay', 'charged') + answered, answered, lost },
  ]);
  expect(leftOf(name)).toEqual([]);
});
