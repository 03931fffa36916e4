// The option `app` of compose(): the application that runs on this machine, beside the containers.

import { z } from 'zod';
import { deferred } from '../../../../../runtime/deferred.ts';
import { duration, oneOf, options, text } from '../../../../options/options.ts';
import type { Duration } from '../../../../../runtime/duration.ts';

/** The name of the application's service, and of its only member. */
export const APP = 'app';

/** An application that runs on this machine, and connects to the ports that the compose file publishes. */
export interface HostApp {
  /** A command line for `sh`, such as 'npm start'. It must stay in the foreground. */
  readonly command: string;
  /** Working directory, relative to the folder of the scenario file. Default: that folder. */
  readonly cwd?: string;
  /**
   * Whether the application has a network of its own, or uses this machine's. Default: 'private' where that is possible.
   * @remarks 'private': the application has a network of its own, in which it reaches only the published ports. That needs Linux.
   * 'shared': it uses this machine's network, so it needs a `port`, and all its ports must be free.
   */
  readonly network?: 'private' | 'shared';
  /**
   * 'overlay' and 'copy': the application and its commands work on an overlay or a copy of the project, and the run discards their writes.
   * 'shared': they change your own files. Default: 'overlay' where that is possible, and otherwise 'copy'.
   */
  readonly files?: 'overlay' | 'copy' | 'shared';
  /** The command line of the project's tests, which take the place of loads. With it, `compose()` needs no `command`. */
  readonly tests?: string;
  /** The tests are stopped if they print nothing and send no request for this long. Default '5m'. */
  readonly testsTimeout?: Duration;
  /**
   * A request of the tests waits at most this long for its turn. Default '2s'.
   * @remarks It is then sent anyway, and its counts are ranges.
   */
  readonly testsWait?: Duration;
  /**
   * Files and folders of the tests, from the root of the repository, which the gate gives to both commits. A path that
   * begins with '!' stays with its commit.
   * @remarks The gate recognises other test files by their names and their text.
   */
  readonly testFiles?: readonly string[];
}

/** The project's own tests, which run on this machine as an application does. They take the place of the scenario's loads. */
export interface HostTests extends Partial<HostApp> {
  /** A command line for `sh`, such as 'npx playwright test'. Without `command`, it starts its server, or the compose file has one. */
  readonly tests: string;
}

export const hostAppSchema = deferred(() =>
  z.preprocess(
    (input) => (typeof input === 'string' ? { command: input } : input),
    options(
      {
        command: text("a command line such as 'npm start'").optional(),
        tests: text("a command line such as 'npx playwright test'").optional(),
        testsTimeout: duration({ zero: 'refused' }).optional(),
        testsWait: duration({ zero: 'refused' }).optional(),
        testFiles: z.array(text('a path')).optional(),
        cwd: text('a path').default('.'),
        network: oneOf('private', 'shared').optional(),
        files: oneOf('overlay', 'copy', 'shared').optional(),
      },
      "a command line, or options such as { command: 'npm start', cwd: 'api' }",
    ).refine(({ command, tests }) => (command ?? tests) !== undefined, {
      path: ['command'],
      message: "must be a command line such as 'npm start'",
    }),
  ),
);

export type ValidHostApp = z.output<typeof hostAppSchema>;

/** Returns the command by which the launches of one application are recognised. */
export function findMainCommand({ command, tests }: ValidHostApp): string {
  return command ?? tests ?? '';
}

/** Returns the name of the service on this machine. Tests may run against a compose file that has its own service `app`. */
export function nameHostService({ command }: ValidHostApp, containers: readonly { readonly name: string }[]): string {
  return command === undefined && containers.some(({ name }) => name === APP) ? 'app-on-host' : APP;
}
