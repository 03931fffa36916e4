// The files on which an application on the host works during one launch.

import { existsSync } from 'node:fs';
import { known } from '../../../../../runtime/assert.ts';
import { errorMessage } from '../../../../../runtime/error-message.ts';
import { ConfigurationError } from '../../../../../runtime/exit-code.ts';
import { realPath } from '../../../../../runtime/real-path.ts';
import { commandInTree, GATED_CHECKOUT, pythonFolder } from '../../../../../runtime/tree-path.ts';
import { ExposedWrites } from '../../../files/exposed-writes.ts';
import { openPrivateFiles, type PrivateFiles } from '../../../files/private-files.ts';
import type { Family } from '../../../members/process-family.ts';
import { LaunchError } from '../../../running-system.ts';
import type { LaunchContext } from '../../../system-kind.ts';
import { APP } from './options.ts';
import type { AppPlan } from './plan.ts';

export const SHARED_FILES = "--app-files shared (in a scenario, files: 'shared' in `app`)";

/** The errors of an overlay at the renaming of a folder, and at a write to a file of another group. */
const OVERLAY_ERROR = /\bEXDEV\b|cross-device link|\bEOVERFLOW\b|too large for defined data type/i;
const MAX_NAMED_FILES = 3;

type FilePlan = Pick<AppPlan, 'root' | 'files' | 'command'>;
type Context = Pick<LaunchContext, 'clock' | 'signal' | 'onStep' | 'onNote' | 'profiling'>;

/** The application has reached a file of the user. This is no LaunchError, after which a run may try another start. */
export class ExposedWriteError extends ConfigurationError {}

/** By the command of an application, what its earlier launches in this process have shown. */
const refusals = new Map<string, ExposedWriteError>();
const needCopy = new Set<string>();

/** Launches once more, on a copy, if the application fails at something that an overlay cannot do. */
export async function withCopyIfNeeded<T>(command: string | undefined, launch: () => Promise<T>): Promise<T> {
  if (command === undefined || needCopy.has(command)) return launch();
  return launch().catch((error: unknown) => {
    if (error instanceof LaunchError && needCopy.has(command)) return launch();
    throw error;
  });
}

export class AppFiles implements AsyncDisposable {
  readonly #plan: FilePlan;
  readonly #onNote: Context['onNote'];
  /** Both are undefined if the application works on the user's own files. */
  readonly #own: PrivateFiles | undefined;
  readonly #writes: ExposedWrites | undefined;
  #hasAdvised = false;

  private constructor(plan: FilePlan, { onNote }: Context, own?: PrivateFiles) {
    this.#plan = plan;
    this.#onNote = onNote;
    this.#own = own;
    this.#writes = own && new ExposedWrites(own);
  }

  /** @throws ConfigurationError, or the signal's reason */
  static async open(plan: FilePlan, context: Context): Promise<AppFiles> {
    const { root, files, command } = plan;
    if (files === 'shared') return new AppFiles(plan, context);
    if (refusals.has(command)) throw known(refusals.get(command), 'it was refused');
    const checkout = process.env[GATED_CHECKOUT];
    const folders = [root, ...(checkout === undefined ? [] : [pythonFolder(root), checkout])].filter(existsSync).map(realPath);
    const shared = context.profiling === undefined ? [] : [context.profiling.folder];
    const means = files ?? (needCopy.has(command) ? 'copy' : undefined);
    if (root === '/')
      throw new ConfigurationError(
        `${APP} would start in /, which cannot be copied. Start it in its project, or use ${SHARED_FILES}`,
      );
    try {
      return new AppFiles(plan, context, await openPrivateFiles({ ...context, folders, shared, means }));
    } catch (error) {
      context.signal?.throwIfAborted();
      const remedy = means === 'overlay' ? 'Use --app-files copy' : `To let it change your own files, use ${SHARED_FILES}`;
      throw new ConfigurationError(`${APP} can get no ${means ?? 'copy'} of ${root}: ${errorMessage(error)}. ${remedy}`, {
        cause: error,
      });
    }
  }

  get variables(): Readonly<Record<string, string>> {
    return this.#own?.variables ?? {};
  }

  /** See `PrivateFiles`. */
  enter(folder: string): string[] {
    return this.#own?.enter(folder) ?? commandInTree(folder, []);
  }

  /** See `PrivateFiles`. */
  rewrite(text: string): string {
    return this.#own?.rewrite(text) ?? text;
  }

  /** See `PrivateFiles`. */
  reach(path: string): string {
    return this.#own?.reach(path) ?? path;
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

  /** Looks for errors that the mounts have caused in a line of the programs' output. */
  hear(line: string): void {
    if (this.#hasAdvised || this.#own === undefined || this.#own.kind === 'moved copy') return;
    const [error] = OVERLAY_ERROR.exec(line) ?? [];
    if (error === undefined) return;
    this.#hasAdvised = true;
    const { files, command } = this.#plan;
    if (this.#own.kind === 'mounted copy')
      return this.#onNote?.(
        `${APP} reports '${error}'. A file from outside cannot be renamed into the mounted copy of the project. Let ${APP} use TMPDIR, or set WINDTUNNEL_MOUNTS=off`,
      );
    if (files === undefined) needCopy.add(command);
    const remedy = files === undefined ? 'Its next start gets a copy. To begin with one, use' : 'Use';
    this.#onNote?.(`${APP} reports '${error}', which the overlay of the project may have caused. ${remedy} --app-files copy`);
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
    await this.#own?.[Symbol.asyncDispose]();
  }
}
