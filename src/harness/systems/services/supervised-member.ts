// The option `restart` of programs and containers, which stands for a supervisor such as systemd or Kubernetes.

import { type Cancel, sleep } from '../../../runtime/clock.ts';
import type { ProcessEnd, ProcessHandle } from '../members/process-handle.ts';
import type { CommonDefinition, Member, RestartPolicy } from './options.ts';
import { RestartingHandle } from './restarting-handle.ts';
import { ServiceMember, type ServiceMemberOptions } from './service-member.ts';

/** The pause before a restart doubles. It begins anew after the member has run for `STABLE_MS`. */
const PAUSE_MS = { first: 100, max: 5_000 };
const STABLE_MS = 10_000;

/**
 * A member that is started again when it ends by itself. An exit before it is ready is a part of its start. A later exit is
 * reported as usual.
 */
export abstract class SupervisedMember<
  M extends Member,
  Service extends CommonDefinition<M> & { readonly restart?: RestartPolicy | undefined },
> extends ServiceMember<M, Service> {
  readonly #policy: RestartPolicy;
  #handle: RestartingHandle | undefined;
  #cancelRestart: Cancel | undefined;
  #pauseMs = PAUSE_MS.first;
  #spawnedMs = 0;

  constructor(options: ServiceMemberOptions<M, Service>) {
    super(options);
    this.#policy = options.service.restart ?? 'no';
  }

  /** Runs the program or the container once. Rejects with LaunchError. */
  protected abstract spawnOnce(): Promise<ProcessHandle>;

  override start(): Promise<void> {
    this.#cancelRestart?.();
    this.#pauseMs = PAUSE_MS.first;
    return super.start();
  }

  protected async spawn(): Promise<ProcessHandle> {
    const first = await this.#spawnTimed();
    if (this.#policy === 'no') return first;
    this.#handle = new RestartingHandle(first, async (end, settled) => {
      if (!this.#restartsAfter(end)) return undefined;
      await sleep(this.clock, this.#takePauseMs(), settled);
      return this.#spawnTimed();
    });
    return this.#handle;
  }

  protected override async serves(signal: AbortSignal): Promise<void> {
    await super.serves(signal);
    if (!signal.aborted) this.#handle?.settle();
  }

  protected override onExit(): void {
    const end = this.#handle?.lastEnd;
    if (end === undefined || !this.#restartsAfter(end)) return;
    this.#cancelRestart = this.clock.scheduleBackground(this.#takePauseMs(), () => {
      // Ignore the rejection: the member's events already report whether it came back.
      if (!this.exitExpected) super.start().catch(() => {});
    });
  }

  #restartsAfter({ code }: ProcessEnd): boolean {
    return !this.exitExpected && (this.#policy === 'always' || code !== 0);
  }

  #spawnTimed(): Promise<ProcessHandle> {
    this.#spawnedMs = this.clock.now();
    return this.spawnOnce();
  }

  #takePauseMs(): number {
    const pauseMs = this.clock.now() - this.#spawnedMs >= STABLE_MS ? PAUSE_MS.first : this.#pauseMs;
    this.#pauseMs = Math.min(PAUSE_MS.max, 2 * pauseMs);
    this.log(`[windtunnel: restart '${this.#policy}' starts it again in ${pauseMs} ms]`);
    return pauseMs;
  }
}
