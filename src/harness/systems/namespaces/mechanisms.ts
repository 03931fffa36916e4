// The kernel features and tools that a private network or a simulated disk needs. Each mechanism is tried before a
// run that needs it, and by `doctor`.

import { ConfigurationError } from '../../../runtime/exit-code.ts';
import { describeEnd, ProgramError, runProgram } from '../../../runtime/program.ts';
import { widened } from '../members/find-program.ts';
import { inNamespaces, isRoot, type Need, withoutCapabilities } from './namespaces.ts';

export interface Mechanism {
  /** Name in messages, such as 'bridge and veth'. */
  readonly name: string;
  /** The namespaces in which the mechanism is used. */
  readonly need: Need;
  /** Tries the mechanism in new namespaces. Resolves with the problem, or undefined if it works. */
  probe(): Promise<string | undefined>;
  /** Advice for the machine's owner if the probe fails. */
  readonly remedy: string;
}

const PROBE_TIMEOUT_MS = 60_000;

/**
 * Runs a shell script in new namespaces, up to its first failure.
 * @param args the script's arguments
 * @returns what went wrong, or undefined
 */
export async function tryInside(
  needs: readonly Need[],
  script: string,
  args: readonly string[] = [],
): Promise<string | undefined> {
  if (process.platform !== 'linux') return `only Linux has namespaces, and this is ${process.platform}`;
  const command = inNamespaces(needs, ['/bin/sh', '-ec', script, 'sh', ...args]);
  try {
    await runProgram(command, { env: { ...process.env, PATH: widened(process.env['PATH']) }, timeoutMs: PROBE_TIMEOUT_MS });
    return undefined;
  } catch (error) {
    if (!(error instanceof ProgramError)) throw error;
    const { end, stderr, reason } = error;
    if (end.startError?.code === 'ENOENT') return `there is no program '${command[0]}'`;
    // The script did not start, or was killed, for example at the time limit.
    const problem = end.code === null ? reason : stderr.trim() || `it ended with ${describeEnd(end)}`;
    return problem.replaceAll('\n', '; ');
  }
}

const IN_A_CONTAINER = 'start a container with --cap-add SYS_ADMIN --cap-add NET_ADMIN --security-opt apparmor=unconfined';

export const NAMESPACES: Mechanism = {
  name: 'namespaces',
  need: 'mounts',
  probe: () => tryInside(['mounts'], 'exec "$@" true', withoutCapabilities(undefined)),
  remedy:
    process.platform === 'linux'
      ? [
          'install util-linux 2.35 or newer',
          ...(isRoot()
            ? []
            : ['allow user namespaces (Ubuntu: sudo sysctl -w kernel.apparmor_restrict_unprivileged_userns=0), or run as root']),
          IN_A_CONTAINER,
        ].join('; ')
      : `run Windtunnel on Linux, or ${IN_A_CONTAINER}`,
};

export interface Trial {
  readonly mechanism: Mechanism;
  readonly problem: string | undefined;
}

/** Tests the mechanism `NAMESPACES` first. Only if that works, tests the `others` too. */
export async function tryMechanisms(others: readonly Mechanism[]): Promise<Trial[]> {
  const tryOne = async (mechanism: Mechanism): Promise<Trial> => ({ mechanism, problem: await mechanism.probe() });
  const first = await tryOne(NAMESPACES);
  if (first.problem !== undefined) return [first];
  return [first, ...(await Promise.all([...new Set(others)].filter((each) => each !== NAMESPACES).map(tryOne)))];
}

/**
 * Tests kernel features and tools, and throws if any is missing.
 * @param who the subject of the error message, such as 'the scenario failover'
 * @throws ConfigurationError with each remedy
 */
export async function requireMechanisms(who: string, mechanisms: readonly Mechanism[]): Promise<void> {
  const missing = (await tryMechanisms(mechanisms)).filter(({ problem }) => problem !== undefined);
  if (missing.length === 0) return;
  const lines = missing.map(({ mechanism: { name, remedy }, problem }) => `  ${name}: ${problem}\n    remedy: ${remedy}`);
  throw new ConfigurationError([`${who} needs kernel features or tools that this machine lacks:`, ...lines].join('\n'));
}
