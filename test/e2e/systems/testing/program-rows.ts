// For each kind of the user's programs, a command line that starts prying-program.cjs as that kind.

import type { ProgramKind } from '../../../../src/harness/systems/sandbox/policy.ts';

export interface ProgramRow {
  /** @param port is free, for an application */
  readonly args: (port: number) => readonly string[];
  /** The scripts of package.json. */
  readonly scripts?: Readonly<Record<string, string>>;
  /** Further files of the project, by path. */
  readonly files?: Readonly<Record<string, string>>;
  /** The document that an interrupted command saves. */
  readonly result: 'run.json' | 'gate.json';
}

const PRY = 'node prying-program.cjs';
const GATE = ['gate', '--base', 'HEAD'];

function run(port: number, ...more: string[]): string[] {
  return ['run', '--app', 'node app.cjs', '--port', String(port), ...more];
}

export const PROGRAM_ROWS: Readonly<Record<ProgramKind, ProgramRow>> = {
  application: { args: (port) => ['run', '--app', PRY, '--port', String(port), '--url', '/'], result: 'run.json' },
  setup: { args: (port) => run(port, '--url', '/', '--setup', `app: ${PRY}`), result: 'run.json' },
  seed: { args: (port) => run(port, '--url', '/', '--grow-with', `app: ${PRY} {size}`), result: 'run.json' },
  tests: { args: (port) => run(port, '--tests', PRY), result: 'run.json' },
  install: { args: () => [...GATE, '--command', 'node -v'], scripts: { postinstall: PRY }, result: 'gate.json' },
  build: { args: () => [...GATE, '--command', 'node -v', '--prepare', PRY], result: 'gate.json' },
  benchmark: { args: () => [...GATE, '--command', PRY], result: 'gate.json' },
};

const SUITE = `export default {
  name: 'pry',
  async prepare() {
    if (process.cwd().endsWith('/base')) await import('../prying-program.cjs').then(() => new Promise(() => {}));
    return { benchmarks: [{ name: 'nothing', kind: 'sync', operation() {} }] };
  },
};`;

const SCENARIO = `import { defineScenario, processes } from '@windtunnel/harness/scenario';
const serve = "require('node:http').createServer((_, response) => response.end('[]')).listen(process.env.PORT)";
export default defineScenario({
  name: 'pry',
  description: 'The service of BASE pries.',
  system: processes({ api: { command: import.meta.dirname.endsWith('/base') ? ['node', 'prying-program.cjs'] : ['node', '-e', serve] } }),
  loads: { users: { executor: 'constant-vus', vus: 1, duration: '1s', workload: { kind: 'http', url: '/' } } },
});`;

/** The programs that the gate times itself. Only those of BASE pry. */
export const TIMED_ROWS: Readonly<Record<'microbenchmark' | 'service', ProgramRow>> = {
  microbenchmark: { args: () => GATE, files: { 'bench/pry.ts': SUITE }, result: 'gate.json' },
  service: { args: () => [...GATE, './pry.scenario.ts'], files: { 'pry.scenario.ts': SCENARIO }, result: 'gate.json' },
};
