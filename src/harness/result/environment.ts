// Describes the machine and the checkout of a run. These facts decide whether two results can be compared.

import { readFileSync } from 'node:fs';
import * as os from 'node:os';
import { attempt } from '../../runtime/attempt.ts';
import type { Clock } from '../../runtime/clock.ts';
import { version } from '../../runtime/package-files.ts';
import { runProgram } from '../../runtime/program.ts';
import { withTimeout } from '../../runtime/wait.ts';
import type { Environment } from './schema.ts';

/** A git that hangs (a lock, a network file system) must not hang the run. */
const GIT_TIMEOUT_MS = 2_000;

export interface EnvironmentOptions {
  /** Folder whose checkout is described. Default: the working directory. */
  readonly folder?: string;
  /** Environment variables. Default: `process.env`. */
  readonly variables?: Readonly<Record<string, string | undefined>>;
  /** Reads an operating system file; undefined if it cannot be read. */
  readonly readSystemFile?: (path: string) => string | undefined;
}

/** Describes this machine, this process and the checkout. Omits facts that are unavailable. */
export async function captureEnvironment(clock: Clock, options: EnvironmentOptions = {}): Promise<Environment> {
  const { folder = process.cwd(), variables = process.env, readSystemFile = readTextFile } = options;
  const governor = readSystemFile('/sys/devices/system/cpu/cpu0/cpufreq/scaling_governor')?.trim();
  const git = await describeCheckout(folder, clock);
  const machineName = variables['WINDTUNNEL_MACHINE']?.trim();
  return {
    cpuModel: os.cpus()[0]?.model.trim() || 'unknown',
    cores: os.availableParallelism(),
    architecture: process.arch,
    platform: process.platform,
    kernel: os.release(),
    nodeVersion: process.version,
    memoryBytes: usableMemory(),
    loadAverage: loadAverage(),
    hostname: os.hostname(),
    ...(machineName ? { machineName } : {}),
    ...(governor ? { governor } : {}),
    containerised: isContainerised(readSystemFile),
    ci: isCi(variables),
    harnessVersion: version(),
    ...(git === undefined ? {} : { git }),
  };
}

async function describeCheckout(folder: string, clock: Clock): Promise<Environment['git']> {
  const commit = await git(folder, clock, 'rev-parse', 'HEAD');
  if (commit === undefined) return undefined;
  const branch = await git(folder, clock, 'symbolic-ref', '--short', '--quiet', 'HEAD');
  // Ignore untracked files, as `git describe --dirty` does. Result folders are usually untracked.
  const changes = await git(folder, clock, '--no-optional-locks', 'status', '--porcelain', '--untracked-files=no');
  // If git cannot say that the checkout is clean, it counts as dirty.
  return { commit, ...(branch ? { branch } : {}), dirty: changes !== '' };
}

/** Returns the trimmed output of git. Undefined if git failed, is missing or was too slow. */
export async function git(folder: string, clock: Clock, ...args: readonly string[]): Promise<string | undefined> {
  const stop = new AbortController();
  const env = { ...process.env, GIT_OPTIONAL_LOCKS: '0' };
  const output = runProgram(['git', ...args], { cwd: folder, env, signal: stop.signal }).catch(() => undefined);
  // The exit is not awaited after the timeout, because a git that hangs in the file system cannot exit.
  const text = await withTimeout(clock, GIT_TIMEOUT_MS, output, (): undefined => {
    stop.abort();
  });
  return text?.trim();
}

function usableMemory(): number {
  // Node returns a huge number if there is no limit.
  const limit = process.constrainedMemory();
  return limit > 0 ? Math.min(limit, os.totalmem()) : os.totalmem();
}

function loadAverage(): Environment['loadAverage'] {
  const [one = 0, five = 0, fifteen = 0] = os.loadavg();
  return [one, five, fifteen];
}

function isContainerised(readSystemFile: (path: string) => string | undefined): boolean {
  // Docker and Podman create a marker file. Other container runtimes can be recognised in the control group of process 1 (cgroup
  // v1 only).
  const marked = ['/.dockerenv', '/run/.containerenv'].some((path) => readSystemFile(path) !== undefined);
  return marked || /docker|kubepods|containerd|libpod|lxc/.test(readSystemFile('/proc/1/cgroup') ?? '');
}

function isCi(variables: Readonly<Record<string, string | undefined>>): boolean {
  const value = variables['CI'] ?? '';
  return value !== '' && value !== '0' && value.toLowerCase() !== 'false';
}

function readTextFile(path: string): string | undefined {
  return attempt(() => readFileSync(path, 'utf8'));
}
