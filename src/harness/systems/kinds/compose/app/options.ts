// The option `app` of compose(): the application that runs on this machine, beside the containers.

import { z } from 'zod';
import { deferred } from '../../../../../runtime/deferred.ts';
import { oneOf, options, text } from '../../../../options/options.ts';

/** The name of the application's service, and of its only member. */
export const APP = 'app';

/** An application that runs on this machine, and connects to the ports that the compose file publishes. */
export interface HostApp {
  /** A command line for `sh`, such as 'npm start'. It must stay in the foreground. */
  readonly command: string;
  /** Working directory, relative to the folder of the scenario file. Default: that folder. */
  readonly cwd?: string;
  /**
   * 'private': the application has a network of its own, in which it reaches only the published ports. That needs Linux. 'shared':
   * it uses this machine's network, so it needs a `port`, and all its ports must be free. Default: 'private' where that is possible.
   */
  readonly network?: 'private' | 'shared';
  /**
   * 'overlay' and 'copy': the application and its commands work on an overlay or a copy of the project, which the run discards.
   * 'shared': they change your own files. Default: 'overlay' where that is possible, and otherwise 'copy'.
   */
  readonly files?: 'overlay' | 'copy' | 'shared';
}

export const hostAppSchema = deferred(() =>
  z.preprocess(
    (input) => (typeof input === 'string' ? { command: input } : input),
    options(
      {
        command: text("a command line such as 'npm start'"),
        cwd: text('a path').default('.'),
        network: oneOf('private', 'shared').optional(),
        files: oneOf('overlay', 'copy', 'shared').optional(),
      },
      "a command line, or options such as { command: 'npm start', cwd: 'api' }",
    ),
  ),
);

export type ValidHostApp = z.output<typeof hostAppSchema>;
