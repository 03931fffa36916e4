// Finds out which parts of a sandbox this machine cannot enforce, and says so once.

import { ProgramError, runProgramSync } from '../../../runtime/program.ts';
import { inNamespaces, tool, unshareMounts } from '../namespaces/namespaces.ts';
import type { Policy } from './policy.ts';

/** The reason for each part that is not enforced. */
export type SandboxGaps = Readonly<Partial<Record<keyof typeof EXPOSED, string | undefined>>>;

/** The parts of a sandbox that the user has chosen to share. */
export interface SandboxChoices {
  readonly policy: Policy;
  /** The programs' version of the project. 'shared' lets all their writes last. Default: an overlay where that works. */
  readonly files?: 'overlay' | 'copy' | 'shared' | undefined;
  /** Whether the programs use this machine's network and Unix sockets. */
  readonly sharesNetwork: boolean;
}

const EXPOSED = {
  files:
    'They work on a copy of the project, but a program that names a file of yours by an absolute path can change it, and a Unix socket may be reachable',
  network: "They share this machine's network, so they can reach your own servers",
  processes: 'They can send signals to your processes',
};

/** Environment variable with the parts that have been named. The runs of `hunt` and `resilience` inherit it. */
const NOTED = 'WINDTUNNEL_EXPOSURE_NOTED';

const probed = new Map<string, string | undefined>();

/** Says why programs cannot get a mount namespace. */
export function findMountProblem(): string | undefined {
  if (process.platform !== 'linux') return 'only Linux has mount namespaces';
  if (process.env['WINDTUNNEL_MOUNTS'] === 'off') return 'WINDTUNNEL_MOUNTS is off';
  const script = 'mount -n --rbind /dev /dev && "$0" --version';
  const reason = probe('mounts', () => [...unshareMounts(), '/bin/sh', '-c', script, tool('nsenter')]);
  return reason && `mount namespaces are denied (${reason})`;
}

/** Says why programs cannot get a private network. */
export function findNetworkProblem(): string | undefined {
  if (process.platform !== 'linux') return 'only Linux has network namespaces';
  return probe('network', () => inNamespaces(['network'], [tool('nsenter'), '--version']));
}

function probe(name: string, makeCommand: () => readonly string[]): string | undefined {
  try {
    if (!probed.has(name)) runProgramSync(makeCommand());
    probed.set(name, probed.get(name));
  } catch (error) {
    if (!(error instanceof ProgramError)) throw error;
    probed.set(name, error.reason.replaceAll('\n', '; '));
  }
  return probed.get(name);
}

/** Returns the gaps that are known without a start. It leaves out what the user has chosen to share. */
export function predictGaps({ policy, files, sharesNetwork }: SandboxChoices): SandboxGaps {
  const ofFiles = files === 'shared' ? undefined : findMountProblem();
  if (sharesNetwork) return { files: ofFiles, processes: ofFiles };
  // The gate's way out must leave its programs no namespace at all.
  const ofNetwork = (policy.network === 'internet' ? ofFiles : undefined) ?? findNetworkProblem();
  // A private network, like private files, brings a PID namespace with it.
  if (ofNetwork === undefined) return { files: ofFiles };
  return { files: ofFiles, network: ofNetwork, processes: files === 'shared' ? ofNetwork : ofFiles };
}

/** Names the gaps that this command has not named yet. */
export function noteGaps(gaps: SandboxGaps, onNote: ((note: string) => void) | undefined): void {
  const noted = (process.env[NOTED] ?? '').split(' ');
  const parts = (['files', 'network', 'processes'] as const).filter((part) => gaps[part] !== undefined && !noted.includes(part));
  const [first] = parts;
  if (first === undefined || onNote === undefined) return;
  onNote([`your programs cannot be fully isolated here: ${gaps[first]}`, ...parts.map((part) => EXPOSED[part])].join('. '));
  process.env[NOTED] = [...noted, ...parts].join(' ').trim();
}
