// A compose service that dies during the load fails the run, also if the scenario lists only the port of one service.

import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { windtunnelIn } from '../../../src/cli/testing/windtunnel.ts';
import { Project } from '../../../src/harness/benchmarks/micro/testing/project.ts';
import { whyNoCompose } from '../../../src/harness/systems/kinds/compose/testing/versions.ts';
import { baseImage } from '../../../src/harness/systems/testing/base-image.ts';
import { needing } from '../../../src/runtime/testing/loud-skips.ts';

const image = await baseImage();
const canRun = needing('Docker Compose and the base image', (image.problem ?? whyNoCompose()) === undefined, 'dying services');

/** The API responds whatever happens to the mailer. */
const ON_REQUEST = {
  api: "fetch('http://mailer:80').then((reply) => reply.text(), () => {}).then(() => response.end())",
  mailer: 'response.end()',
};
// The threshold allows every failure, so only the death can fail the run.
const SCENARIO = `import { compose, defineScenario } from '@windtunnel/harness/scenario';
export default defineScenario({ name: 'shop', description: 'A service dies.', operationTimeout: '1m', warmup: '0s', passes: 'combined',
  system: compose('compose.yaml', { api: 80 }),
  loads: { orders: { executor: 'shared-iterations', vus: 1, iterations: 20, workload: { kind: 'http', url: '/' } } },
  thresholds: { operations_failed: ['rate<=1'] },
});`;

test.skipIf(!canRun).for(['api', 'mailer'])('the run fails if %s dies', { tags: 'nightly', timeout: 300_000 }, async (victim) => {
  const services = Object.entries(ON_REQUEST).map(([name, respond]) => {
    const die = name === victim ? 'if (++requests === 10) process.exit(3);' : '';
    const program = `let requests = 0; http.createServer((_, response) => { ${die} ${respond} }).listen(80)`;
    return [name, { image: image.name, command: ['node', '-e', program], expose: [80] }];
  });
  using project = new Project({
    'compose.yaml': JSON.stringify({ services: Object.fromEntries(services) }),
    'shop.ts': SCENARIO,
  });
  const { code, out, err } = await windtunnelIn(project.folder, ['run', 'shop.ts']);
  expect(code, err + out).toBe(99);
  const [file = ''] = globSync(join(project.folder, 'results/*/run.json'));
  expect(JSON.parse(readFileSync(file, 'utf8')).scenarios[0].casualties).toMatchObject([{ member: victim, what: 'ended' }]);
});
