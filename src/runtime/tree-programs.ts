// Starts the programs that a gate times itself in the sandbox of their commit. Outside a gate, these functions change nothing.

import { tmpdir } from 'node:os';
import { type CommandLine, type Program, startProgram, type StartOptions } from './program.ts';
import { isWithin } from './real-path.ts';

export interface TimedProgram {
  readonly command: CommandLine;
  readonly cwd: string;
  /** The whole environment. */
  readonly env: NodeJS.ProcessEnv;
  /** Whether the program uses this machine's network. A service must, because a relay for its load would change its times. */
  readonly isService?: boolean;
  /** Whether the program's temporary folder must be open to other users. */
  readonly servesOtherUsers?: boolean;
}

export interface ConfinedProgram extends Pick<TimedProgram, 'command' | 'env'> {
  /** Whether `command` is a shell that only waits for the real program, which must get the signals to stop. */
  readonly isWrapped: boolean;
}

export interface TreeEntrance {
  /** A folder with a short path, in which the gate and the programs of both commits can reach each other's Unix sockets. */
  readonly socketFolder: string;
  /** False until `share`, and on a machine without namespaces. */
  readonly hasNamespaces: boolean;
  /** Opens the sandbox, and lets the writes to these folders of the run last. */
  share(folders: readonly string[]): Promise<void>;
  /** Call `share` first. */
  confine(program: TimedProgram): ConfinedProgram;
  /** Returns a line for each way in which the sandbox may have caused a failure, each after a line break. */
  explain(output: string): string;
}

const entrances = new Map<string, TreeEntrance>();

/** Confines the programs of this tree, until the result is disposed. */
export function confineTree(tree: string, entrance: TreeEntrance): Disposable {
  entrances.set(tree, entrance);
  return { [Symbol.dispose]: () => void entrances.delete(tree) };
}

function findEntrance(folder: string): TreeEntrance | undefined {
  return [...entrances].find(([tree]) => isWithin(tree, folder))?.[1];
}

/** See `TreeEntrance.socketFolder`. */
export function findSocketFolder(): string {
  return [...entrances.values()][0]?.socketFolder ?? tmpdir();
}

/** See `TreeEntrance.share`. @param folder any folder of the tree */
export async function shareWithTree(folder: string, shared: readonly string[]): Promise<void> {
  await findEntrance(folder)?.share(shared);
}

/** @param folder any folder of the tree */
export function confineToTree(folder: string, program: TimedProgram): ConfinedProgram {
  return findEntrance(folder)?.confine(program) ?? { command: program.command, env: program.env, isWrapped: false };
}

/** Whether `confineToTree` makes a program enter namespaces. @param folder any folder of the tree */
export function isConfined(folder: string): boolean {
  return findEntrance(folder)?.hasNamespaces === true;
}

/** Like `startProgram`, for a program that works in a tree. */
export function startInTree(command: CommandLine, options: StartOptions & { readonly cwd: string }): Program {
  const { cwd, env = process.env } = options;
  const confined = confineToTree(cwd, { command, cwd, env });
  return startProgram(confined.command, { ...options, env: confined.env });
}

/** See `TreeEntrance.explain`. @param folder any folder of the tree */
export function explainInTree(folder: string, output: string): string {
  return findEntrance(folder)?.explain(output) ?? '';
}
