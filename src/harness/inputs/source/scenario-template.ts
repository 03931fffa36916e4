// Templates for `windtunnel init`. The comments in the generated code list alternatives.

import { executors } from '../../workloads/executors/registry.ts';
import { faultKinds } from '../../faults/kinds/registry.ts';
import type { Descriptor } from '../../options/options.ts';
import { workloadKinds } from '../../workloads/registry.ts';
import { wrap } from '../../report/text/layout/text.ts';
import { systemKinds } from '../../systems/registry.ts';
import { asArgument } from './scenario-file.ts';

export interface TemplateOptions {
  readonly name: string;
  /** Import path: a package's subpath or a relative path. */
  readonly module: string;
  /** Path of the new file, as the user wrote it. */
  readonly file: string;
}

/** Returns a comment line that lists the kinds that the template does not use: '  // Others: pause, restart.' */
function others(kinds: { all(): readonly Descriptor[] }, indent: number, ...used: readonly string[]): string {
  const names = kinds.all().flatMap(({ kind }) => (used.includes(kind) ? [] : [kind]));
  const start = `${' '.repeat(indent)}// `;
  const lines = wrap(`Others: ${names.join(', ')}.`, COLUMNS - start.length);
  return lines.map((line) => start + line).join('\n');
}

const COLUMNS = 100;

function heading({ file, module }: TemplateOptions, system: string): string {
  return `// Run it: npx --no-install windtunnel run ${asArgument(file)}
// The terms come from k6 (loads, thresholds) and Jepsen (faults, checkers). Your editor shows the
// documentation of every option. For a list of all kinds: npx --no-install windtunnel run --list

import { defineScenario, ${system} } from '${module.replaceAll(/[\\']/g, '\\$&')}';`;
}

/** Template for a user's own service: an example server and its database, for the user to replace. */
export function serviceTemplate(options: TemplateOptions): string {
  return `${heading(options, 'processes')}

export default defineScenario({
  // Names the folder of its histories and logs: lower case letters, digits and '-'.
  name: '${options.name}',
  description: 'The database is cut off from the server, then killed: is any response wrong?',

  // The system under test, which the run starts and stops. Put your own programs here. Each one
  // finds PORT in its environment.
${others(systemKinds, 2, 'processes')}
  system: processes({
    redis: { command: ({ port, data }) => ['redis-server', '--port', \`\${port}\`, '--dir', data] },
    api: {
      command: ['node', 'server.js'],
      // The address is a link of its own, so that a fault can cut it.
      env: ({ address }) => ({ REDIS_URL: \`redis://\${address('redis')}\` }),
      ready: { http: '/healthz' },
    },
  }),

  // Any number of loads, named as you like. They run side by side.
  loads: {
    orders: {
      // Operations begin on schedule, whether or not earlier ones have finished.
${others(executors, 6, 'constant-arrival-rate')}
      executor: 'constant-arrival-rate',
      rate: 100, // operations per second
      duration: '20s',
      // How many operations may wait at once. During an outage, 100 more pile up every second.
      preAllocatedVUs: 50,
      maxVUs: 1_000,
      workload: {
        // Reads and writes of single keys. A lost write or a stale read is a violation.
${others(workloadKinds, 8, 'registers')}
        kind: 'registers',
        // How your service reads and writes. Paths go to the last service of the system.
        client: ({ http }) => ({
          read: async (key) => (await http.get(\`/orders/\${key}\`, { expect: [200, 404] })).json()?.value,
          write: (key, value) => http.put(\`/orders/\${key}\`, { json: { value } }),
        }),
      },
    },
  },

  // What goes wrong, and when. Every fault must prove that it happened, or the run is INVALID.
${others(faultKinds, 2, 'partition', 'crash')}
  faults: [
    { kind: 'partition', between: ['api', 'redis'], at: '5s', duration: '2s' },
    { kind: 'crash', target: 'redis', at: '12s', duration: '1s' },
  ],

  // A crossed threshold gives exit code 99. Times are milliseconds, and shares go from 0 to 1. The
  // phases are warmup, baseline, fault, recovery and after. By default, times leave out the warmup.
  thresholds: {
    operations_failed: ['rate<0.3'],
    'response_time{phase:baseline}': ['p(99)<100'],
  },
});
`;
}

/** Template for Windtunnel's reference store. The scenario runs without changes. */
export function referenceTemplate(options: TemplateOptions): string {
  return `${heading(options, 'reference')}

export default defineScenario({
  // Names the folder of its histories and logs: lower case letters, digits and '-'.
  name: '${options.name}',
  description: 'What it teaches, and what one should see.',

  // The system under test: 1 to 9 nodes of Windtunnel's own store. The run starts and stops them as
  // processes on this machine.
${others(systemKinds, 2, 'reference')}
  system: reference({ nodes: 3 }),

  // The deadline of one operation, all retries included.
  operationTimeout: '5s',
  // This first part of the run is measured separately. Before it, the nodes warm up until response
  // times stop falling, for at most warmupLimit ('15s'). '0s' measures a cold start.
  warmup: '2s',
  // How long after a fault the phase 'recovery' lasts.
  recovery: '3s',

  // Any number of loads, named as you like; they run side by side.
  loads: {
    registers: {
      // Open loop: operations begin on schedule, whether or not earlier ones have finished.
${others(executors, 6, 'constant-arrival-rate', 'constant-vus')}
      executor: 'constant-arrival-rate',
      rate: 50, // operations per second
      duration: '15s',
      // How many operations may run at once. An arrival without a free user counts as dropped.
      preAllocatedVUs: 50,
      maxVUs: 1_000,
      // Reads, writes and compare-and-sets, checked for linearizability key by key.
${others(workloadKinds, 6, 'registers', 'set')}
      workload: { kind: 'registers', keys: 20, mix: { read: 5, write: 4, cas: 1 } },
    },
    elements: {
      // Closed loop: each of the users begins its next operation when its last one has finished.
      executor: 'constant-vus',
      vus: 2,
      duration: '15s',
      // Unique elements, all read back at the end: was an acknowledged one lost?
      workload: { kind: 'set' },
    },
  },

  // What goes wrong, and when. Every fault must prove that it happened, or the run is INVALID.
${others(faultKinds, 2, 'crash')}
  faults: [{ kind: 'crash', target: 'leader', at: '4s', duration: '1s' }],

  // Random faults from the mix, planned from the seed of the run. They leave room for those above.
  // nemesis: {
  //   mix: [{ kind: 'pause', target: 'leader' }, { kind: 'partition', shape: 'halves' }],
  //   every: ['2s', '3s'],
  //   lasts: ['500ms', '1s'],
  // },

  // A crossed threshold gives exit code 99. Times are milliseconds, and shares go from 0 to 1. The
  // phases are warmup, baseline, fault, recovery and after. By default, times leave out the warmup.
  thresholds: {
    operations_failed: ['rate<0.05'],
    'response_time{phase:recovery}': ['p(99)<5000'],
  },
});
`;
}
