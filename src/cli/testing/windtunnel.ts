// Runs the command line like a user, in a separate process. Long tests run the installed package, and quick tests the checkout.

import { type ChildProcess, spawn } from 'node:child_process';
import { appendFileSync } from 'node:fs';
import { inject, vi } from 'vitest';
import { assert, known } from '../../runtime/assert.ts';
import { windtunnelProgram } from '../../runtime/package-files.ts';
import { isNightly } from '../../runtime/testing/nightly.ts';
import type { Installation } from './installation.ts';

/** Returns the installed package. Only long tests have one. */
export function installed(): Installation {
  return known(inject('installation'), 'the test is a long one');
}

/** Exit codes that show that a command did its work, or worked until the test interrupted it. */
const WORKED = new Set<number | null>([0, 94, 95, 99, 105]);

/** Tests see the screen that users get, unless they pass `--verbose`. No test adds to the summary of the job that runs it. */
const OUTPUT = { NO_COLOR: '1', WINDTUNNEL_VERBOSE: '', GITHUB_STEP_SUMMARY: '', GITHUB_ACTIONS: '' };

export interface Running {
  readonly child: ChildProcess;
  /** All output so far. */
  readonly out: () => string;
  readonly err: () => string;
  /** Resolves when the process has ended and all output has been read. */
  readonly ended: Promise<{ readonly code: number | null; readonly signal: NodeJS.Signals | null }>;
  /** Resolves when standard output or error matches. Rejects if the process ends first. */
  readonly printed: (pattern: RegExp) => Promise<void>;
}

/** Commands that draw a fresh seed unless they get one. */
const SEEDED = new Set(['run', 'bench', 'http', 'grpc', 'gate', 'bisect', 'hunt', 'maelstrom']);

function seeded(args: readonly string[]): readonly string[] {
  if (isNightly || !SEEDED.has(args[0] ?? '') || args.some((arg) => arg.startsWith('--seed'))) return args;
  return args.toSpliced(1, 0, '--seed=1');
}

/** @param options `before`: a command that runs the rest, such as nsenter */
export function start(
  args: readonly string[],
  options: { cwd?: string; env?: Record<string, string>; program?: string; node?: string; before?: readonly string[] } = {},
): Running {
  const installation = inject('installation');
  const program = options.program ?? installation?.program ?? windtunnelProgram();
  const [name, ...rest] = [...(options.before ?? []), options.node ?? process.execPath, program];
  const child = spawn(name, [...rest, ...seeded(args)], {
    cwd: options.cwd ?? installation?.project,
    env: { ...process.env, ...OUTPUT, ...options.env },
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  const text = { out: '', err: '' };
  const watchers = new Set<() => void>();
  const collect = (stream: 'out' | 'err') => (chunk: Buffer) => {
    text[stream] += chunk.toString();
    for (const watcher of watchers) watcher();
  };
  child.stdout?.on('data', collect('out'));
  child.stderr?.on('data', collect('err'));
  const ended = new Promise<{ code: number | null; signal: NodeJS.Signals | null }>((settle) => {
    child.on('close', (code, signal) => {
      if (installation !== undefined && WORKED.has(code) && !args.includes('--help'))
        appendFileSync(installation.commandLog, `${args[0]}\n`);
      settle({ code, signal });
    });
  });
  const printed = (pattern: RegExp) =>
    new Promise<void>((found, missed) => {
      const watcher = () => {
        if (!pattern.test(text.out) && !pattern.test(text.err)) return;
        watchers.delete(watcher);
        found();
      };
      watchers.add(watcher);
      watcher();
      void ended.then(() => missed(new Error(`ended without printing ${pattern}:\n${text.out}\n${text.err}`)));
    });
  return { child, out: () => text.out, err: () => text.err, ended, printed };
}

export interface Finished {
  readonly code: number | null;
  readonly out: string;
  readonly err: string;
}

/**
 * Runs a command in the test's own process, which loads modules only once. For the many quick tests of
 * help texts and errors. Run one at a time.
 */
export async function windtunnelHere(...args: string[]): Promise<Finished> {
  assert(inject('installation') === undefined, 'a long test runs the installed package, with `windtunnel` or `start`');
  const { execute } = await import('../main.ts');
  for (const [name, value] of Object.entries(OUTPUT)) vi.stubEnv(name, value);
  const text = { out: '', err: '' };
  const collect = (stream: 'out' | 'err') => (chunk: string | Uint8Array) => {
    text[stream] += typeof chunk === 'string' ? chunk : Buffer.from(chunk).toString();
    return true;
  };
  const spies = [
    vi.spyOn(process.stdout, 'write').mockImplementation(collect('out')),
    vi.spyOn(process.stderr, 'write').mockImplementation(collect('err')),
  ];
  try {
    return { code: await execute(args), ...text };
  } finally {
    for (const spy of spies) spy.mockRestore();
    vi.unstubAllEnvs();
  }
}

/** Like `windtunnelHere`, in another working directory and with further variables. Run one at a time. */
export async function windtunnelHereIn(
  cwd: string,
  args: readonly string[],
  env: Readonly<Record<string, string>> = {},
): Promise<Finished> {
  const before = process.cwd();
  process.chdir(cwd);
  // `windtunnelHere` restores the variables.
  for (const [name, value] of Object.entries(env)) vi.stubEnv(name, value);
  try {
    return await windtunnelHere(...seeded(args));
  } finally {
    process.chdir(before);
  }
}

/** Runs a command until it ends. */
export function windtunnel(...args: string[]): Promise<Finished> {
  return finish(start(args));
}

/** Like `windtunnel`, in another working directory and with further variables. */
export function windtunnelIn(cwd: string, args: readonly string[], env: Record<string, string> = {}): Promise<Finished> {
  return finish(start(args, { cwd, env }));
}

export async function finish(running: Running): Promise<Finished> {
  const { code } = await running.ended;
  return { code, out: running.out(), err: running.err() };
}
