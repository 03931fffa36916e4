// The sandbox of an application on the host during one launch. Its set-up commands and its tests run there too.

import { existsSync, mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { known } from '../../../../../runtime/assert.ts';
import { errorMessage } from '../../../../../runtime/error-message.ts';
import { ConfigurationError, UsageError } from '../../../../../runtime/exit-code.ts';
import { realPath } from '../../../../../runtime/real-path.ts';
import { GATED_CHECKOUT, pythonFolder } from '../../../../../runtime/tree-path.ts';
import type { Family } from '../../../members/process-family.ts';
import { LaunchError } from '../../../running-system.ts';
import { needCopy, withCopyIfNeeded } from '../../../sandbox/copy-needs.ts';
import { ExposedWrites } from '../../../sandbox/files/exposed-writes.ts';
import { makeScratchFolder, removeScratchFolder } from '../../../sandbox/files/scratch-folder.ts';
import { HolderError } from '../../../sandbox/holder.ts';
import type { Obstacle } from '../../../sandbox/obstacles.ts';
import { APP_POLICY } from '../../../sandbox/policy.ts';
import { Sandbox } from '../../../sandbox/sandbox.ts';
import { findTreeSandbox } from '../../../sandbox/tree-sandbox.ts';
import type { LaunchContext } from '../../../system-kind.ts';
import { APP } from './options.ts';
import type { AppPlan } from './plan.ts';

export const SHARED_FILES = "--app-files shared (in a scenario, files: 'shared' in `app`)";

const MAX_NAMED_FILES = 3;

type SandboxPlan = Pick<AppPlan, 'root' | 'files' | 'command' | 'sharesNetwork' | 'tests'>;
type Context = Pick<LaunchContext, 'clock' | 'signal' | 'onStep' | 'onNote' | 'profiling'>;

/** The application has reached a file of the user. This is no LaunchError, after which a run may try another start. */
export class ExposedWriteError extends ConfigurationError {}

/** By the command of an application, the write that has stopped an earlier launch in this process. */
const refusals = new Map<string, ExposedWriteError>();

/** Launches once more, on a copy, if the application fails at something that an overlay cannot do. */
export function launchOnCopyIfNeeded<T>(launch: () => Promise<T>): Promise<T> {
  return withCopyIfNeeded(launch, (outcome) => outcome.status === 'rejected' && outcome.reason instanceof LaunchError);
}

export class AppSandbox implements AsyncDisposable {
  readonly sandbox: Sandbox;
  /** With tests, an empty folder whose Unix sockets they can reach. */
  readonly socketFolder: string | undefined;
  readonly #plan: SandboxPlan;
  readonly #onNote: Context['onNote'];
  /** Undefined if every write is private, or if the user lets all writes last. */
  readonly #writes: ExposedWrites | undefined;

  private constructor(plan: SandboxPlan, { onNote }: Context, sandbox: Sandbox, socketFolder: string | undefined) {
    this.sandbox = sandbox;
    this.socketFolder = socketFolder;
    this.#plan = plan;
    this.#onNote = onNote;
    this.#writes = sandbox.files.gap === undefined ? undefined : new ExposedWrites(sandbox.files);
    sandbox.onObstacle = (obstacle) => {
      if (!this.#isAvoidedByCopy(obstacle) || needCopy.has(plan.command)) return;
      needCopy.add(plan.command);
      onNote?.(`${APP} ${obstacle.cause}. Its next start gets a copy of the project. To begin with one, use --app-files copy`);
    };
  }

  /** @throws ConfigurationError, or the signal's reason */
  static async open(plan: SandboxPlan, context: Context): Promise<AppSandbox> {
    const { root, command, sharesNetwork } = plan;
    const files = plan.files ?? (needCopy.has(command) ? 'copy' : undefined);
    if (files !== 'shared' && refusals.has(command)) throw known(refusals.get(command), 'it was refused');
    if (files !== 'shared' && root === '/')
      throw new ConfigurationError(
        `${APP} would start in /, which cannot be copied. Start it in its project, or use ${SHARED_FILES}`,
      );
    const checkout = process.env[GATED_CHECKOUT];
    const project = [root, ...(checkout === undefined ? [] : [pythonFolder(root), checkout])].filter(existsSync).map(realPath);
    // A socket's path is limited to about 100 bytes, which `makeTemporaryFolder` may exceed.
    const socketFolder = plan.tests && makeScratchFolder(realPath(mkdtempSync(join(tmpdir(), 'wt-tests-'))));
    const kept = [socketFolder, context.profiling?.folder].filter((folder) => folder !== undefined);
    try {
      const inherited = findTreeSandbox(root)?.builtChanges;
      const sandbox = await Sandbox.open({ ...context, policy: APP_POLICY, files, sharesNetwork, project, kept, inherited });
      return new AppSandbox(plan, context, sandbox, socketFolder);
    } catch (error) {
      if (socketFolder !== undefined) removeScratchFolder(socketFolder);
      context.signal?.throwIfAborted();
      throw error instanceof UsageError ? error : explainFailure(error, root, files);
    }
  }

  /** See `RunningSystem`. */
  get obstacle(): Obstacle | undefined {
    const all = [...this.sandbox.obstacles.values()];
    const avoided = all.find((each) => this.#isAvoidedByCopy(each));
    const last = all.at(-1);
    if (avoided !== undefined || last === undefined) return avoided;
    const isCopyUntried = last.yieldsToCopy === true && this.sandbox.files.kind === 'overlay';
    return { cause: last.cause, remedy: isCopyUntried ? 'Use --app-files copy' : last.remedy };
  }

  /** Returns an error if the programs write to a file of the user. Later launches then fail with it too. */
  findExposedWrite(families: readonly Family[]): ExposedWriteError | undefined {
    const path = this.#writes?.findWritten(families);
    if (path !== undefined) {
      const message = `${APP} was stopped, because your own file ${path} is being written. Let ${APP} use a relative path inside the project, and stop other programs that write to that file. To allow all writes, with those of the survey, --grow and --setup, use ${SHARED_FILES}`;
      refusals.set(this.#plan.command, new ExposedWriteError(message));
    }
    return this.#writes && refusals.get(this.#plan.command);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const changed = this.#writes?.listChanged() ?? [];
    const more = changed.length > MAX_NAMED_FILES ? ` and ${changed.length - MAX_NAMED_FILES} more` : '';
    if (changed.length > 0 && !refusals.has(this.#plan.command))
      this.#onNote?.(
        `your own ${changed.slice(0, MAX_NAMED_FILES).join(', ')}${more} changed while ${APP} ran. If ${APP} did that, let it use relative paths`,
      );
    // A write since the last poll must refuse the next launch too.
    this.findExposedWrite([]);
    await this.sandbox[Symbol.asyncDispose]();
    if (this.socketFolder !== undefined) removeScratchFolder(this.socketFolder);
  }

  #isAvoidedByCopy({ yieldsToCopy }: Obstacle): boolean {
    return yieldsToCopy === true && this.#plan.files === undefined && this.sandbox.files.kind === 'overlay';
  }
}

function explainFailure(error: unknown, root: string, files: AppPlan['files']): ConfigurationError {
  const fail = (what: string, remedy: string): ConfigurationError =>
    new ConfigurationError(`${APP} can get no ${what}: ${errorMessage(error)}. ${remedy}`, { cause: error });
  if (files === 'overlay') return fail(`overlay of ${root}`, 'Use --app-files copy');
  if (error instanceof HolderError) return fail('sandbox', `To run it without one, use ${APP_POLICY.wayOut}`);
  return fail(`copy of ${root}`, `To let it change your own files, use ${SHARED_FILES}`);
}
