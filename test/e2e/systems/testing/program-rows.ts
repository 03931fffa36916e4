// For each kind of the user's programs, a command line that starts prying-program.cjs as that kind.

import type { ProgramKind } from '../../../../src/harness/systems/sandbox/policy.ts';

export interface ProgramRow {
  /** @param port is free, for an application */
  readonly args: (port: number) => readonly string[];
  /** The scripts of package.json. */
  readonly scripts?: Readonly<Record<string, string>>;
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
