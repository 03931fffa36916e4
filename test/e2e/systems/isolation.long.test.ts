// Runs every command that starts a compose file or --app, on an application that writes wherever it can.

import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { whyNoCompose } from '../../../src/harness/systems/kinds/compose/testing/versions.ts';
import { baseImage } from '../../../src/harness/systems/testing/base-image.ts';
import type { Account } from './testing/accounts.ts';
import { ITERATIONS, makeWritingProject, type ProjectOptions } from './testing/writing-project.ts';

const image = await baseImage();
const skip = (image.problem ?? whyNoCompose()) !== undefined || process.getuid?.() !== 0;

interface CommandCase {
  readonly args: (project: { readonly service: string; readonly top: string }) => string[];
  /** An argument that goes before the system. */
  readonly range?: string;
  /** Default 0. */
  readonly code?: number;
  /** The orders that the load asks for. Undefined if the command repeats the load as often as it needs. */
  readonly orders: number | undefined;
  /** The exit code if the growth test must stop, because the machine cannot block the mock. */
  readonly codeIfWatched?: number;
}

const SCRIPT = ['--script', 'load.js'];
const ORDERS = ['--url', '/orders', '-X', 'POST'];
const seed = (service: string): string[] => ['--grow-with', `${service}: node app.cjs seed {size}`];
const COMMANDS: Record<string, CommandCase> = {
  run: { args: () => ['run', ...SCRIPT], orders: ITERATIONS },
  'run --once': { args: () => ['run', ...SCRIPT, '--once'], orders: 1 },
  'run --grow-with': { args: ({ service }) => ['run', ...SCRIPT, ...seed(service)], orders: ITERATIONS, codeIfWatched: 96 },
  init: { args: ({ top }) => ['init', '--openapi', 'openapi.json', join(top, 'shop.scenario.ts')], orders: 0 },
  gate: {
    args: ({ service }) => ['gate', ...SCRIPT, '--base', 'main', '--counts-only', ...seed(service)],
    orders: undefined,
    codeIfWatched: 96,
  },
  sweep: { args: () => ['sweep', ...SCRIPT, '--vary', 'MODE=a,b', '--rounds', '1'], orders: 2 * ITERATIONS },
  // The two ends are equal, so the command has no answer.
  bisect: { args: () => ['bisect', ...SCRIPT, '--counts-only'], range: 'main~1..main', code: 96, orders: undefined },
  hunt: { args: () => ['hunt', ...ORDERS, '--budget', '1s', '--duration', '10s', '--faults', 'pause'], orders: undefined },
  resilience: { args: () => ['resilience', ...ORDERS, '--only', 'restart'], orders: undefined },
};
const SETTINGS: [ProjectOptions['runsIn'], Account, commandOfEveryRun?: string][] = [
  ['the host', 'root', 'gate'],
  ['the host', 'an ordinary user', 'run'],
  ['the host', 'a user without namespaces', 'run'],
  ['a container', 'root'],
  ['a container', 'an ordinary user', 'run --grow-with'],
  ['a container', 'a user without namespaces'],
];

describe.skipIf(skip).for(SETTINGS)('in %s, as %s', { timeout: 600_000 }, ([runsIn, account, commandOfEveryRun]) => {
  const isWatched = runsIn === 'the host' && account === 'a user without namespaces';
  const hasPrivateNetwork = runsIn === 'the host' && !isWatched;
  for (const [name, { args, range = [], orders, code: usualCode = 0, codeIfWatched = usualCode }] of Object.entries(COMMANDS))
    test(`${name} changes no file, and sends only the load`, name === commandOfEveryRun ? {} : { tags: 'nightly' }, async () => {
      const settings = { hasPool: true, onFailure: 'ignore' };
      const project = await makeWritingProject({ image: image.name, runsIn, account, settings, hasSocket: true });
      const before = project.hashFiles();
      const setup = ['--setup', `${project.service}: node app.cjs migrate`];
      const { code, output } = await project.run(args(project).toSpliced(1, 0, ...[range].flat(), ...project.system, ...setup));

      expect(code, output).toBe(isWatched ? codeIfWatched : usualCode);
      expect(project.hashFiles()).toEqual(before);
      const asked = hasPrivateNetwork || orders === 0 ? {} : { '/order': orders ?? expect.any(Number) };
      expect(project.received, output).toEqual({ tcp: asked, unix: asked });
      expect(output.match(/cannot be fully isolated/g) ?? [], output).toHaveLength(Number(isWatched));
      if (!hasPrivateNetwork) expect(output).toMatch(new RegExp(`connects to (\\S+, )?\\S+:${project.mockPort}`));
    });
});
