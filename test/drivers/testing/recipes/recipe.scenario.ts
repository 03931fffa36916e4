// Starts a service with the flags that docs/guides/finding-the-cause.md gives. The slow shop has the recipes for CommonJS and Python.

import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { defineScenario, processes } from '@windtunnel/harness/scenario';

const root = join(import.meta.dirname, '../../../..');
const guide = readFileSync(join(root, 'docs/guides/finding-the-cause.md'), 'utf8');
const [, flags = ''] = /^node (--experimental-loader.*) server\.mjs$/m.exec(guide) ?? [];
const server =
  "import { createServer } from 'node:http'; createServer((_, response) => response.end()).listen(process.env.PORT, '127.0.0.1');";
const [agent] = globSync(join(root, 'test/drivers/.build/agent/*.jar'));

export default defineScenario({
  name: 'recipe',
  description: 'A service with auto-instrumentation.',
  system: processes({
    api: {
      ...(process.env['RECIPE'] === 'java'
        ? { command: ['java', `-javaagent:${agent}`, '-cp', '../../.build/classes', 'Api'] }
        : {
            command: [process.execPath, ...flags.split(' '), '--input-type=module', '--eval', server],
            cwd: join(root, 'examples'),
          }),
      // The other detectors ask the metadata addresses of clouds.
      env: { OTEL_NODE_RESOURCE_DETECTORS: 'env,host,os,process' },
      ready: { http: '/orders' },
      readyWithin: '3m',
      stop: { grace: '2s' },
    },
  }),
  loads: {
    users: {
      executor: 'constant-arrival-rate',
      rate: 5,
      duration: '3s',
      preAllocatedVUs: 20,
      workload: { kind: 'http', url: '/orders' },
    },
  },
  warmup: '0s',
  operationTimeout: '30s',
});
