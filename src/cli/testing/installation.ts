// The paths of the installed package that the long tests run. tools/test-installation.ts installs it.

import { join } from 'node:path';

export interface Installation {
  readonly tarball: string;
  /** A project outside the checkout that has installed the tarball and the optional peers. */
  readonly project: string;
  /** The package's folder in that project. */
  readonly root: string;
  readonly program: string;
  /** The project's copy of the package's examples, with their dependencies. */
  readonly examples: string;
  /** A file with one line for each command that has done its work. */
  readonly commandLog: string;
}

declare module 'vitest' {
  interface ProvidedContext {
    /** Undefined in the quick tests. */
    installation: Installation | undefined;
  }
}

export function installationIn(folder: string): Installation {
  const project = join(folder, 'project');
  const root = join(project, 'node_modules', '@windtunnel', 'harness');
  return {
    tarball: join(folder, 'windtunnel.tgz'),
    project,
    root,
    program: join(root, 'bin', 'windtunnel.js'),
    examples: join(project, 'examples'),
    commandLog: join(folder, 'commands.txt'),
  };
}
