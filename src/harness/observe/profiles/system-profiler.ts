// Gives the members of one system their profiling agents, and switches those on and off. An agent that is off only polls a file.

import { chmodSync, mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import { discardFolder } from '../../../runtime/clean-up.ts';
import type { Clock } from '../../../runtime/clock.ts';
import { errorMessage } from '../../../runtime/error-message.ts';
import { makeTemporaryFolder } from '../../../runtime/temporary-folder.ts';
import type {
  AttachedProfiler,
  MemberProfiling,
  ProfiledProgram,
  StatementFilter,
} from '../../systems/members/member-profiling.ts';
import { SqliteCalls } from '../sqlite/sqlite-calls.ts';
import { type AgentTask, MemberAgents, type MemberRecording, type ProfiledWork } from './member-agents.ts';
import type { AgentVariable } from './own-settings.ts';
import { Repository } from './repository.ts';

export interface SystemProfilerOptions {
  /** A folder in the repository that has the services' sources. */
  readonly folder: string;
  readonly serviceOf: (member: string) => string;
  readonly clock: Clock;
  /** Default: 'profile'. */
  readonly task?: AgentTask;
  /** If given, no member gets an agent, for this reason. */
  readonly refusal?: string | undefined;
}

/** Dispose of it only after the system has stopped, because each new process loads its agent from the profiler's folder. */
export class SystemProfiler implements MemberProfiling, AsyncDisposable {
  readonly folder: string = makeTemporaryFolder('profiles');
  readonly repository: Repository;
  readonly task: AgentTask;
  /** Undefined if the agents only profile. */
  readonly sqlite: SqliteCalls | undefined;
  readonly #options: SystemProfilerOptions;
  readonly #agents = new Map<string, MemberAgents>();
  readonly #problems = new Map<string, string>();

  constructor(options: SystemProfilerOptions) {
    this.#options = options;
    this.repository = new Repository(options.folder);
    this.task = options.task ?? 'profile';
    this.sqlite = this.task === 'profile' ? undefined : new SqliteCalls(options.clock);
    // A member that runs as another user must reach its subfolder, whose name nobody else can guess.
    chmodSync(this.folder, 0o711);
  }

  get attachedMembers(): string[] {
    return [...this.#agents.keys()];
  }

  /** The members in which an agent takes samples now. */
  get recordingMembers(): string[] {
    return [...this.#agents].flatMap(([member, { isRecording }]) => (isRecording ? member : []));
  }

  /** Why each of these members has no agent. */
  get skipped(): ReadonlyMap<string, string> {
    return this.#problems;
  }

  listVariables(): AgentVariable[] {
    return [...this.#agents].flatMap(([member, agents]) => agents.listVariables().map((each) => ({ ...each, member })));
  }

  attach(member: string, program: ProfiledProgram): AttachedProfiler {
    const { refusal, clock } = this.#options;
    if (refusal !== undefined) {
      this.skip(member, refusal);
      return { folder: this.folder, variables: {} };
    }
    const agents = this.#agents.getOrInsertComputed(
      member,
      () => new MemberAgents(mkdtempSync(join(this.folder, 'member-')), clock, this.task),
    );
    const attached = agents.attach(program);
    this.sqlite?.watch(member, attached.folder);
    return attached;
  }

  limit(member: string, pids: readonly number[]): void {
    if (!this.#agents.has(member) && !this.#problems.has(member)) this.attach(member, { variables: {} });
    this.#agents.get(member)?.limit(pids);
  }

  filterStatements(member: string, filter: StatementFilter): void {
    this.sqlite?.filter(member, filter);
  }

  skip(member: string, reason: string): void {
    this.#agents.delete(member);
    this.#problems.set(member, reason);
  }

  /** Resolves when the members take samples, or when `signal` is aborted. Never rejects. */
  async start(work: ProfiledWork, signal: AbortSignal): Promise<void> {
    await this.#askAll((agents) => agents.start(work, signal));
  }

  /** Returns the samples since `start`. The members must still run. Never rejects. */
  async stop(signal: AbortSignal): Promise<MemberRecording[]> {
    const { serviceOf } = this.#options;
    const recorded = await this.#askAll(async (agents, member) => {
      const service = serviceOf(member);
      return { member, service, ...(await agents.stop({ repository: this.repository, service }, signal)) };
    });
    const skipped = [...this.#problems].map(([member, problem]) => ({
      member,
      service: serviceOf(member),
      processes: [],
      problem,
    }));
    return [...recorded.filter((each) => each !== undefined), ...skipped];
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await discardFolder(this.folder);
  }

  #askAll<T>(ask: (agents: MemberAgents, member: string) => Promise<T>): Promise<(T | void)[]> {
    return Promise.all(
      [...this.#agents].map(([member, agents]) =>
        ask(agents, member).catch((error: unknown) => this.skip(member, errorMessage(error))),
      ),
    );
  }
}

/** Returns a note for each reason why samples are missing. */
export function describeMissing(recordings: readonly MemberRecording[]): string[] {
  const troubled = recordings.filter(({ problem }) => problem !== undefined);
  return [...Map.groupBy(troubled, ({ problem }) => problem)].map(([problem, own]) => {
    const members = own.map(({ member }) => member).join(', ');
    const hasSome = own.some(({ processes }) => processes.length > 0);
    return `${hasSome ? `the profile of ${members} is incomplete` : `there is no profile of ${members}`}: ${problem}`;
  });
}
