// One member that is a process on this machine.

import { chownSync, existsSync, mkdirSync } from 'node:fs';
import { readdir, rm } from 'node:fs/promises';
import { isAbsolute, join, resolve } from 'node:path';
import { formatDuration } from '../../../../runtime/duration.ts';
import { errorMessage } from '../../../../runtime/error-message.ts';
import { z } from 'zod';
import { LONG_STEP_MS, RAISE_STEP_TIMEOUT, stepTimeoutMs } from '../../../../runtime/step-timeout.ts';
import { abortable, withTimeout } from '../../../../runtime/wait.ts';
import { environmentForTree, GATED_CHECKOUT } from '../../../../runtime/tree-path.ts';
import { confineToTree, explainInTree, isConfined } from '../../../../runtime/tree-programs.ts';
import type { ProcessMember, ServiceDefinition } from './options.ts';
import { MemberDisk } from '../../disk/member-disks.ts';
import { command } from '../../services/options.ts';
import type { Departure } from '../../parts.ts';
import { LaunchError } from '../../running-system.ts';
import { findProgram, widened } from '../../members/find-program.ts';
import type { Guard } from '../../members/guard.ts';
import { spawnGuarded } from '../../members/guarded-program.ts';
import { checked, valueFor } from '../../services/member-values.ts';
import { LastLines, readLines } from '../../members/output-lines.ts';
import { MARK } from '../../members/process-family.ts';
import { type ProcessEnd, type ChildHandle, endingOf, type ProcessHandle } from '../../members/process-handle.ts';
import { indented, type ServiceMemberOptions } from '../../services/service-member.ts';
import { SupervisedMember } from '../../services/supervised-member.ts';
import { INSIDE, isInside, withoutCapabilities } from '../../namespaces/namespaces.ts';
import { adviceFor } from './start-advice.ts';
import { type SystemUser, userFor } from '../../members/system-user.ts';
import { inheritedEnvironment } from '../../members/tracing-environment.ts';
import type { CheckedPort } from '../../services/accept-queue.ts';
import type { MemberProfiling } from '../../members/member-profiling.ts';

export interface MemberProcessOptions extends ServiceMemberOptions<ProcessMember, ServiceDefinition> {
  /** Base folder for relative paths. */
  readonly folder: string;
  /** Distinguishes this run's processes from those of other runs. */
  readonly run: string;
  readonly guard: Guard;
  /** The simulated disk. Undefined if the data folder lies on the real disk. */
  readonly disk?: MemberDisk | undefined;
  /** Profiles the member's program, but not `prepare`, `setup`, `join` or `leave`. */
  readonly profiling?: MemberProfiling | undefined;
  /** On a private network: the arguments that run a program in the member's namespaces. */
  readonly enter?: readonly string[] | undefined;
}

export class MemberProcess extends SupervisedMember<ProcessMember, ServiceDefinition> {
  readonly #options: MemberProcessOptions;
  readonly #user: SystemUser | undefined;
  readonly #mark: string;
  readonly #cancelling = new AbortController();
  /** The programs of `prepare`, `setup`, `join` and `leave` that run now. */
  readonly #steps = new Set<ChildHandle>();
  #isPrepared = false;

  constructor(options: MemberProcessOptions) {
    super(options);
    this.#options = options;
    this.#user = userFor(options.service.user);
    this.#mark = `${options.run}/${options.member.name}`;
  }

  protected spawnOnce(): Promise<ProcessHandle> {
    const { member, service, profiling } = this.#options;
    return this.#withDisk(async () => {
      await this.#prepare();
      return this.#run(valueFor('command', command, service.command, member), this.#mark, profiling);
    });
  }

  /** Runs `work` between the power failures of the member's disk. */
  #withDisk<T>(work: () => Promise<T>): Promise<T> {
    const { disk } = this.#options;
    return disk === undefined ? work() : MemberDisk.exclusively([disk], work);
  }

  async #prepare(): Promise<void> {
    const { member, disk } = this.#options;
    await disk?.starting(member.data);
    if (this.#isPrepared) return;
    mkdirSync(member.data, { recursive: true, mode: 0o700 });
    // Deletes data that an earlier launch attempt may have left before it failed on a taken port.
    await this.#emptyFolder();
    if (this.#user) chownSync(member.data, this.#user.uid, this.#user.gid);
    const args = await this.#callPrepare();
    if (args !== undefined)
      await this.#runToEnd(checked(`${this.id}: prepare`, command, args), `${this.id} could not be prepared`, this.#mark);
    await disk?.settle();
    this.#isPrepared = true;
  }

  async #callPrepare(): Promise<unknown> {
    const { member, service } = this.#options;
    if (service.prepare === undefined) return undefined;
    const timeoutMs = stepTimeoutMs(LONG_STEP_MS);
    return withTimeout(this.clock, timeoutMs, abortable(service.prepare(member), this.#cancelling.signal), () => {
      throw new LaunchError(`${this.id}: prepare has not returned after ${formatDuration(timeoutMs)}. ${RAISE_STEP_TIMEOUT}`);
    });
  }

  /** Stops the programs of `prepare`, `setup`, `join` and `leave` with their descendants, and lets no further one run. */
  async cancelSteps(): Promise<void> {
    this.#cancelling.abort(new LaunchError(`${this.id}: a step was cancelled, because the system is being stopped`));
    await Promise.all([...this.#steps].map((handle) => handle.stop()));
  }

  protected override async serves(signal: AbortSignal): Promise<void> {
    await super.serves(signal);
    await this.#withDisk(async () => {
      if (!signal.aborted) await this.#options.disk?.ready();
    });
  }

  protected async findCheckedPort(): Promise<CheckedPort | undefined> {
    const { service, member } = this.#options;
    return service.ready === 'tcp' ? { port: member.port, procFolder: `/proc/${this.family?.root ?? 'self'}` } : undefined;
  }

  protected deleteData(): Promise<void> {
    return this.#withDisk(() => this.#emptyFolder());
  }

  /** Empties the data folder. The folder itself stays, because it may be a mount point. */
  async #emptyFolder(): Promise<void> {
    const { member, disk } = this.#options;
    this.#isPrepared = false;
    for (const name of existsSync(member.data) ? await readdir(member.data) : [])
      await rm(join(member.data, name), { recursive: true, force: true });
    await disk?.settle();
  }

  /**
   * Runs the service's `setup`, `join` or `leave` step, and returns a sentence that a fault can report as evidence of its
   * effect. Returns undefined if the service has no such step.
   * @throws LaunchError
   */
  async runStep(name: 'setup' | 'join' | 'leave'): Promise<string | undefined> {
    const { member, service } = this.#options;
    const step = service[name];
    if (step === undefined) return undefined;
    const failure = `${this.id}: ${name} failed`;
    let returned: unknown;
    try {
      returned = await withTimeout<unknown>(this.clock, service.readyWithin, step(member), () => {
        throw new Error(
          `the function took longer than ${formatDuration(service.readyWithin)}. If it needs more time, raise the service's readyWithin in the scenario`,
        );
      });
    } catch (error) {
      throw new LaunchError(`${failure}: ${errorMessage(error)}`, { cause: error });
    }
    if (returned === undefined) return `its \`${name}\` returned`;
    const args = checked(`${this.id}: ${name}`, command, returned);
    // When a program exits, all processes with its `MARK` value are killed. So the step needs its own `MARK` value, or its exit
    // would kill the member too.
    await this.#runToEnd(args, failure, `${this.#mark}/${name}`);
    return `its \`${name}\` ran ${args[0]}, which succeeded`;
  }

  async leave(): Promise<Departure> {
    // Expect an exit from now on, because some programs exit by themselves when they are removed from their cluster.
    this.exitExpected = true;
    const step = await this.runStep('leave').catch((error: unknown) => {
      this.exitExpected = false;
      throw error;
    });
    const how = await this.stop();
    await this.wipe();
    return { step, how };
  }

  /** Runs a program, and rejects unless it exits with code 0 in time. @param failure begins the error's message */
  async #runToEnd(args: readonly string[], failure: string, mark: string): Promise<void> {
    const { signal } = this.#cancelling;
    signal.throwIfAborted();
    const handle = await this.#run(args, mark);
    this.#steps.add(handle);
    if (signal.aborted) void handle.stop();
    const printed = new LastLines();
    const keep = (line: string): void => {
      this.log(line);
      printed.add(line);
    };
    const heard = Promise.all([readLines(handle.stdout, keep), readLines(handle.stderr, keep)]);
    const { readyWithin } = this.#options.service;
    const cancel = this.clock.schedule(readyWithin, () => handle.kill('SIGKILL'));
    const end = await handle.ended;
    cancel();
    this.#steps.delete(handle);
    await heard;
    // A program that is stopped may well exit with 0.
    signal.throwIfAborted();
    const { text } = printed;
    if (end.code === 0) return;
    const late = end.signal === 'SIGKILL' ? `, because it took longer than ${formatDuration(readyWithin)} (readyWithin)` : '';
    throw new LaunchError(
      `${failure}: ${args[0]} ended with ${endingOf(end)}${late}.${this.advice(text, end)} It printed:\n${indented(text)}`,
    );
  }

  protected advice(outputTail: string, end: ProcessEnd | undefined): string {
    const { member, service, folder } = this.#options;
    return adviceFor({ end, outputTail, port: member.port, host: member.host, service }) + explainInTree(folder, outputTail);
  }

  async #run(args: readonly string[], mark: string, profiling?: MemberProfiling): Promise<ChildHandle> {
    const { member, service, guard, folder: from } = this.#options;
    const folder = resolve(from, service.cwd === undefined ? '.' : valueFor('cwd', z.string(), service.cwd, member));
    if (!existsSync(folder))
      throw new LaunchError(
        `${this.id}: there is no folder ${folder} to start in (cwd). Create the folder, or correct the service's option \`cwd\``,
      );
    const variables = { ...this.#environment(mark, folder) };
    Object.assign(variables, profiling?.attach(this.id, { variables }).variables);
    const program = findProgram(args[0] as string, variables['PATH'] ?? '', folder);
    if (program === undefined) throw new LaunchError(this.#noProgram(args[0] as string, folder));
    this.log(`$ ${this.noted(args).join(' ')}`);
    const own = [program, ...args.slice(1)];
    const inTree = { cwd: folder, env: variables, isService: true, servesOtherUsers: this.#user !== undefined };
    // Entering the namespaces needs capabilities, so the user is switched only afterwards.
    const entersNamespaces = isInside('mounts') || (this.#user !== undefined && isConfined(from));
    const before = entersNamespaces ? [...(this.#options.enter ?? []), ...withoutCapabilities(this.#user)] : [];
    const { command: whole, env, isWrapped } = confineToTree(from, { ...inTree, command: [...before, ...own] });
    const user = entersNamespaces ? undefined : this.#user && { uid: this.#user.uid, gid: this.#user.gid };
    return spawnGuarded(whole, { environment: env, folder, user, mark, isWrapped }, guard, this.clock);
  }

  #environment(mark: string, folder: string): Readonly<Record<string, string | undefined>> {
    const own = environmentForTree(this.#options.folder, process.env[GATED_CHECKOUT], folder);
    const user = this.#user && { HOME: this.#user.home, USER: this.#user.name, LOGNAME: this.#user.name };
    return {
      ...inheritedEnvironment(process.env, this.#options.environment),
      ...own,
      PATH: widened(own['PATH']),
      ...user,
      PORT: String(this.#options.member.port),
      ...this.variables(),
      [MARK]: mark,
      [INSIDE]: undefined,
    };
  }

  #noProgram(program: string, folder: string): string {
    return isAbsolute(program) || program.includes('/')
      ? `${this.id}: there is no program ${resolve(folder, program)}. Build it first, or correct the path in the service's command`
      : `${this.id}: there is no program '${program}' on PATH: install it, or name it by its path`;
  }
}
