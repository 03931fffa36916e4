// One member of a service, as a program or a container.

import { formatDuration } from '../../../runtime/duration.ts';
import { secretsOfEnvironment, shownUrl } from '../../../runtime/hidden-values.ts';
import { rememberSecrets } from '../../../runtime/secrets.ts';
import { type CommonDefinition, environment, type Member } from './options.ts';
import { valueFor } from './member-values.ts';
import { type CheckedPort, waitUntilAccepted } from './accept-queue.ts';
import { Readiness } from './readiness.ts';
import { type ProcessEnd, endingOf } from '../members/process-handle.ts';
import { ServerProcess, type ServerProcessOptions } from '../members/server-process.ts';
import { withMemberName } from '../members/tracing-environment.ts';
import { WAIT_LONGER } from '../remedies.ts';

export interface ServiceMemberOptions<M extends Member, Service extends CommonDefinition<M>> extends Omit<
  ServerProcessOptions,
  'id' | 'startTimeoutMs' | 'stopSignal' | 'stopTimeoutMs'
> {
  readonly member: M;
  readonly service: Service;
  /** The endpoints that the readiness check uses. Default: at the member's own endpoints. */
  readonly direct?: Pick<Member, 'endpoint' | 'endpoints'>;
  /** Variables that the harness sets for every member. */
  readonly environment: Readonly<Record<string, string>>;
}

export abstract class ServiceMember<M extends Member, Service extends CommonDefinition<M>> extends ServerProcess {
  readonly #options: ServiceMemberOptions<M, Service>;
  #readiness: Readiness<M>;

  constructor(options: ServiceMemberOptions<M, Service>) {
    const { member, service, clock } = options;
    super({
      ...options,
      id: member.name,
      startTimeoutMs: service.readyWithin,
      stopSignal: service.stop.signal,
      stopTimeoutMs: service.stop.grace,
    });
    this.#options = options;
    this.#readiness = new Readiness(service.ready, member, clock);
  }

  /** Deletes the member's data. Called after the member has exited. */
  protected abstract deleteData(): void | Promise<void>;

  /** Returns advice on a failed start: a sentence with a leading space, or ''. */
  protected abstract advice(outputTail: string, end: ProcessEnd | undefined): string;

  async wipe(): Promise<string> {
    const how = await this.kill();
    await this.deleteData();
    this.emit({ type: 'wiped' });
    return how;
  }

  get readinessPath(): string | undefined {
    const { ready } = this.#options.service;
    return typeof ready === 'object' && 'http' in ready ? ready.http : undefined;
  }

  async pollReadiness(signal: AbortSignal): Promise<boolean | undefined> {
    const canFail = this.readinessPath !== undefined || typeof this.#options.service.ready === 'function';
    return canFail && this.isUp ? this.#readiness.isReady(signal) : undefined;
  }

  /** Returns the member's environment variables. An undefined value removes an inherited variable. */
  protected variables(): Readonly<Record<string, string | undefined>> {
    const { member, service, environment: common } = this.#options;
    const own = service.env === undefined ? {} : valueFor('env', environment, service.env, member);
    const texts = Object.entries(own).map(([name, value]) => [name, value === undefined ? value : String(value)] as const);
    rememberSecrets(secretsOfEnvironment(Object.fromEntries(texts)));
    return withMemberName({ ...common, ...Object.fromEntries(texts) }, member.name);
  }

  /** Registers the credentials of the URLs in `args` as secrets, and returns `args`. */
  protected noted(args: readonly string[]): readonly string[] {
    for (const url of args.flatMap((arg) => arg.match(/[a-z][a-z\d+.-]{0,30}:\/\/\S+/gi) ?? []))
      shownUrl(url, (secret) => rememberSecrets([secret]));
    return args;
  }

  /** Returns the port to which the readiness check has only connected. Undefined for other checks. */
  protected abstract findCheckedPort(): Promise<CheckedPort | undefined>;

  /** @param startedMs the reading of the clock when the member was spawned */
  protected async serves(signal: AbortSignal, startedMs = this.clock.now()): Promise<void> {
    const { member, service, direct } = this.#options;
    // Use a new readiness check for each start, so that output from before a restart does not count.
    this.#readiness = new Readiness(service.ready, { ...member, ...direct }, this.clock);
    await this.#readiness.wait(signal);
    // A restart happens under load, which may keep the accept queue of a working server filled.
    if (signal.aborted || this.firstStartMs !== undefined) return;
    const checked = await this.findCheckedPort().catch(() => undefined);
    // Other members may keep that queue filled too, so this wait ends before it would fail the start.
    const timeoutMs = (startedMs + service.readyWithin - this.clock.now()) / 2;
    if (checked !== undefined) await waitUntilAccepted(checked, this.clock, { timeoutMs, signal });
  }

  /** The reason why the member is not ready yet. */
  protected get missing(): string {
    return this.#readiness.missing;
  }

  protected hear(line: string): void {
    this.#readiness.hear(line);
  }

  protected ending(end: ProcessEnd): string {
    return this.endingOfOthers(end);
  }

  protected override explains(): boolean {
    return true;
  }

  protected override problem(outputTail: string, end?: ProcessEnd): string {
    const { service, logFile } = this.#options;
    const what = end
      ? `${this.id} ended before it was ready (${endingOf(end)})`
      : `${this.id} was not ready after ${formatDuration(service.readyWithin)}: ${this.missing}`;
    const advice = this.advice(outputTail, end) || (end ? '' : ` ${WAIT_LONGER}.`);
    return `${what}.${advice} The end of ${logFile}:\n${indented(outputTail)}`;
  }
}

export function indented(text: string): string {
  return text.replaceAll(/^/gm, '  ');
}
