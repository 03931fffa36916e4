// The sandbox of one commit of a gate. Its install, its build, its benchmarks and the members of `processes()` share it, so each
// finds what the ones before have left outside the commit's folder.

import { existsSync, mkdirSync } from 'node:fs';
import { known } from '../../../runtime/assert.ts';
import { errorMessage } from '../../../runtime/error-message.ts';
import { ConfigurationError } from '../../../runtime/exit-code.ts';
import { isWithin, realPath } from '../../../runtime/real-path.ts';
import { pythonFolder } from '../../../runtime/tree-path.ts';
import { type ConfinedProgram, confineTree, type TimedProgram, type TreeEntrance } from '../../../runtime/tree-programs.ts';
import { Guard } from '../members/guard.ts';
import { readLines } from '../members/output-lines.ts';
import type { ChildHandle } from '../members/process-handle.ts';
import { allowsAll, readAllowedServers } from '../outside/allowed-servers.ts';
import type { FileChange } from './files/file-view.ts';
import { HolderError } from './holder.ts';
import { noteGaps, predictGaps, type SandboxChoices } from './machine-support.ts';
import { explainObstacles, type Obstacle } from './obstacles.ts';
import { type ProgramKind, TREE_POLICY } from './policy.ts';
import { type ProgramOptions, Sandbox, type SandboxOptions } from './sandbox.ts';

export interface TreeSandboxOptions extends Pick<SandboxOptions, 'clock' | 'signal' | 'onNote'> {
  /** The gate's temporary folder, whose writes last. All paths are real ones. */
  readonly folder: string;
  readonly tree: string;
  /** The folder of the other commit, which the programs cannot change. */
  readonly other?: string | undefined;
  readonly checkout: string;
  /** The temporary folder of the programs. Default: one beside `tree`. */
  readonly temporary?: string;
  /** See `TreeEntrance`. Default: `folder`. */
  readonly socketFolder?: string;
}

export interface TreeProgram {
  readonly handle: ChildHandle;
  /** Resolves after the program's end, with what the sandbox has kept from it. */
  readonly obstacles: Promise<readonly Obstacle[]>;
}

const byTree = new Map<string, TreeSandbox>();

/** Returns undefined outside a gate. @param folder any folder of a tree */
export function findTreeSandbox(folder: string): TreeSandbox | undefined {
  return [...byTree].find(([tree]) => isWithin(tree, folder))?.[1];
}

/** The namespaces are made for the first program, because many gates start none. */
export class TreeSandbox implements AsyncDisposable, TreeEntrance {
  /** The private writes of the install and the build. Empty until `endBuild`. */
  builtChanges: readonly FileChange[] = [];
  readonly socketFolder: string;
  readonly #options: TreeSandboxOptions;
  readonly #choices: SandboxChoices;
  readonly #cleanup = new AsyncDisposableStack();
  #opening: Promise<{ readonly sandbox: Sandbox; readonly guard: Guard }> | undefined;
  #opened: Sandbox | undefined;

  /** @throws UsageError */
  constructor(options: TreeSandboxOptions) {
    this.#options = options;
    this.socketFolder = options.socketFolder ?? options.folder;
    this.#choices = { policy: TREE_POLICY, sharesNetwork: allowsAll(readAllowedServers()) };
    byTree.set(options.tree, this);
    this.#cleanup.use(confineTree(options.tree, this));
  }

  get hasNamespaces(): boolean {
    return this.#opened?.holder !== undefined;
  }

  /** Says now what this machine cannot enforce. Otherwise the start of the first program does. */
  noteGaps(): void {
    noteGaps(predictGaps(this.#choices), this.#options.onNote);
  }

  /** Only one program runs at a time. @throws ConfigurationError, or the signal's reason */
  async start(kind: ProgramKind, args: readonly string[], options: Omit<ProgramOptions, 'guard'>): Promise<TreeProgram> {
    const { sandbox, guard } = await (this.#opening ??= this.#open());
    sandbox.obstacles.clear();
    const handle = await sandbox.start(kind, args, { ...options, guard });
    const heard = [handle.stdout, handle.stderr].map((stream) => readLines(stream, (line) => sandbox.hear(line)));
    return { handle, obstacles: Promise.all([handle.ended, ...heard]).then(() => [...sandbox.obstacles.values()]) };
  }

  /** @throws ConfigurationError, or the signal's reason */
  async share(folders: readonly string[]): Promise<void> {
    const { sandbox } = await (this.#opening ??= this.#open());
    for (const folder of folders) await sandbox.files.view?.keep(realPath(folder));
    await sandbox.mirrorMachine();
  }

  confine(program: TimedProgram): ConfinedProgram {
    return known(this.#opened, 'the sandbox is open').confine(program);
  }

  explain(output: string): string {
    const sandbox = this.#opened;
    if (sandbox === undefined) return '';
    for (const line of output.split('\n')) sandbox.hear(line);
    const lines = explainObstacles('A program of this commit', [...sandbox.obstacles.values()]);
    return lines && `\n${lines}`;
  }

  /** Returns the private writes so far, outside the caches. */
  async listChanges(): Promise<readonly FileChange[]> {
    return (await this.#opening)?.sandbox.files.view?.listChanges() ?? [];
  }

  /** Hands the new entries of caches to the other commit, and keeps the other private writes for this commit's services. */
  async endBuild(): Promise<void> {
    const sandbox = (await this.#opening)?.sandbox;
    sandbox?.files.view?.saveCaches();
    sandbox?.obstacles.clear();
    this.builtChanges = await this.listChanges();
  }

  /** See `Gateway.publishServers`. */
  async publishServers(): Promise<void> {
    await (await this.#opening)?.sandbox.publishServers();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    byTree.delete(this.#options.tree);
    await this.#opening?.catch(() => {});
    await this.#cleanup.disposeAsync();
  }

  async #open(): Promise<{ sandbox: Sandbox; guard: Guard }> {
    const { folder, tree, other, checkout, clock, signal, onNote } = this.#options;
    // A build renames files from its temporary folder into the tree, so both must be on one mount.
    const temporary = this.#options.temporary ?? `${tree}-tmp`;
    mkdirSync(temporary, { recursive: true });
    const covered = other === undefined ? [] : [other, realPath(pythonFolder(other))].filter((path) => existsSync(path));
    const folders = { project: [], kept: [folder, this.socketFolder], covered, temporary, settings: [tree, checkout] };
    try {
      const sandbox = this.#cleanup.use(await Sandbox.open({ ...this.#choices, ...folders, clock, signal, onNote }));
      this.#opened = sandbox;
      return { sandbox, guard: this.#cleanup.adopt(new Guard(), (each) => each.close()) };
    } catch (error) {
      if (!(error instanceof HolderError)) throw error;
      const message = `the programs of a commit can get no sandbox: ${errorMessage(error)}. To run them without one, use ${TREE_POLICY.wayOut}`;
      throw new ConfigurationError(message, { cause: error });
    }
  }
}
