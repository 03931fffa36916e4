// A signal or a deadline ends the steps of a compose file that run in containers. Needs a Docker engine on this machine.
// @module-tag nightly

import { globSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { scenarioFolder } from '../../../src/cli/testing/scenario-folder.ts';
import type { Running } from '../../../src/cli/testing/windtunnel.ts';
import { whyNoCompose } from '../../../src/harness/systems/kinds/compose/testing/versions.ts';
import { baseImage } from '../../../src/harness/systems/testing/base-image.ts';
import { processesNaming } from '../../../src/harness/systems/testing/processes.ts';
import { EXIT } from '../../../src/runtime/exit-code.ts';

const image = await baseImage();
const problem = image.problem ?? whyNoCompose();
const folder = scenarioFolder('compose-interrupts');
const PATIENCE = { timeout: 100_000, interval: 100 };

/** Survives SIGTERM. The quotes keep `findSleep` from finding the shell, which may not have set its trap yet. */
const STUBBORN = `trap 'echo got-SIGTERM' TERM; echo trap-is-set; while :; do sleep 600.'${process.pid}' & wait; done`;
const findSleep = (): number[] => processesNaming(`600.${process.pid}`);

const API = {
  image: image.name,
  command: ['node', '-e', "require('node:http').createServer((_, response) => response.end('[]')).listen(8080)"],
  ports: ['8080'],
};

interface Step {
  readonly services: object;
  readonly args?: readonly string[];
  /** How the error of its deadline begins. */
  readonly late: string;
  readonly hasLog: boolean;
  /** Whether the run knows that the step's program runs. Default: as soon as it does. */
  readonly isKnown?: () => boolean;
}

const STEPS: [string, Step][] = [
  [
    'a set-up command',
    { services: { api: API }, args: ['--setup', `api: ${STUBBORN}`], late: "the set-up command 'trap", hasLog: true },
  ],
  [
    'a job',
    {
      services: {
        api: { ...API, depends_on: { migrate: { condition: 'service_completed_successfully' } } },
        migrate: { image: image.name, command: ['sh', '-c', STUBBORN] },
      },
      late: 'the job migrate',
      hasLog: true,
      isKnown: () => readResults('migrate.log').join().includes('trap-is-set'),
    },
  ],
  ['a build', { services: { api: { ...API, image: undefined, build: '.' } }, late: 'build', hasLog: false }],
];

function start({ services, args = [] }: Step, ...more: string[]): Running {
  writeFileSync(join(folder.path, 'compose.yaml'), JSON.stringify({ services }));
  writeFileSync(join(folder.path, 'Dockerfile'), `FROM ${image.name}\nRUN ${STUBBORN}\n`);
  return folder.start(['run', 'compose.yaml', '--url=/', '--passes=timed', ...args, ...more], { cwd: folder.path });
}

function readResults(pattern: string): string[] {
  return globSync(join(folder.path, 'results', '**', pattern)).map((path) => readFileSync(path, 'utf8'));
}

const hasLoggedSignal = (): boolean => / got-SIGTERM$/m.test(readResults('*.log').join('\n'));

describe.skipIf(problem !== undefined).each(STEPS)('%s', (_, step) => {
  test('ends after one SIGTERM, and the result is saved', async () => {
    const running = start(step);
    const isRunning = (): boolean => findSleep().length > 0 && step.isKnown?.() !== false;
    await expect.poll(() => isRunning() || running.child.exitCode !== null, PATIENCE).toBe(true);
    running.child.kill('SIGTERM');
    expect((await running.ended).code, running.out() + running.err()).toBe(EXIT.interrupted);
    expect(readResults('run.json').map((text) => JSON.parse(text))).toMatchObject([{ status: 'interrupted' }]);
    expect(hasLoggedSignal()).toBe(step.hasLog);
    await expect.poll(findSleep, PATIENCE).toEqual([]);
  });

  test('ends at its deadline, with an error that names it', async () => {
    const running = start(step, '--step-timeout=10s');
    const { code } = await running.ended;
    const output = (running.out() + running.err()).replaceAll(/\s+/g, ' ');
    expect(code, output).toBe(EXIT.error);
    expect(output).toMatch(new RegExp(`${step.late}.* has not ended after 10.*raise the limit with --step-timeout`));
    expect(hasLoggedSignal()).toBe(step.hasLog);
    await expect.poll(findSleep, PATIENCE).toEqual([]);
  });
});
