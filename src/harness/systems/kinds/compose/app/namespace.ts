// The Linux namespaces of an application on the host. Its loopback is its own there, so 'localhost:5432' cannot be the user's database.

import { ProgramError, runProgramSync } from '../../../../../runtime/program.ts';
import { inNamespaces, tool } from '../../../namespaces/namespaces.ts';
import { listServerSockets } from '../../../sockets/server-sockets.ts';
import type { ValidHostApp } from './options.ts';

/** Covers each socket that is named before '--', and runs the remaining arguments. A socket may have gone meanwhile. */
const HIDE_SOCKETS = 'while [ "$1" != -- ]; do mount -n --bind /dev/null "$1" || [ ! -S "$1" ]; shift; done; shift; exec "$@"';

let probe: { readonly problem?: string } | undefined;

/** Says why this machine cannot give an application a private network. */
export function findNamespaceProblem(): string | undefined {
  if (process.platform !== 'linux') return 'only Linux has network namespaces';
  try {
    if (probe === undefined) runProgramSync(inNamespaces(['network'], [tool('nsenter'), '--version']));
    probe ??= {};
  } catch (error) {
    if (!(error instanceof ProgramError)) throw error;
    probe = { problem: error.reason.replaceAll('\n', '; ') };
  }
  return probe.problem;
}

export function hasPrivateNetwork({ network }: ValidHostApp): boolean {
  return network === undefined ? findNamespaceProblem() === undefined : network === 'private';
}

/** Returns the command that runs `args` in new namespaces, under the same process id. */
export function createAppNamespaces(args: readonly string[]): string[] {
  return inNamespaces(['network'], ['/bin/sh', '-ec', HIDE_SOCKETS, 'sh', ...listServerSockets(), '--', ...args]);
}
