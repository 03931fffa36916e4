// One member of a system in a Kubernetes cluster. The cluster replaces a killed pod, and the member
// lives on in the new one.

import { PassThrough } from 'node:stream';
import { CoreV1Api, type V1Pod } from '@kubernetes/client-node';
import { known } from '../../../runtime/assert.ts';
import { sleep } from '../../../runtime/clock.ts';
import { formatDuration } from '../../../runtime/duration.ts';
import { errorMessage } from '../../../runtime/error-message.ts';
import { type ApiAccess, answered } from '../../kubernetes/api-access.ts';
import { endOfPod } from '../../kubernetes/pod-end.ts';
import { isReady, obstacleTo } from '../../kubernetes/pod-state.ts';
import type { AttachedServer } from '../found/attached-system.ts';
import { LaunchError } from '../running-system.ts';
import { type BodyEnd, endOfExitCode, type ServerBody } from '../members/server-body.ts';
import { ServerProcess, type ServerProcessOptions } from '../members/server-process.ts';

export interface PodMemberOptions extends Omit<ServerProcessOptions, 'startTimeoutMs'> {
  readonly access: ApiAccess;
  /** Undefined while there is no new pod for this member. */
  readonly choose: () => Promise<V1Pod | undefined>;
}

/** The cluster may have to make room for a new pod and pull its image. */
const START_TIMEOUT_MS = 180_000;
const ASK_AGAIN_MS = 200;
/** The shortest grace period that Kubernetes allows before SIGKILL. */
const SHORTEST_GRACE_SECONDS = 1;

export class PodMember extends ServerProcess implements AttachedServer {
  readonly #options: PodMemberOptions;
  #pod: V1Pod | undefined;
  #body: PodBody | undefined;

  constructor(options: PodMemberOptions) {
    super({ ...options, startTimeoutMs: START_TIMEOUT_MS });
    this.#options = options;
  }

  /** Name of the current or latest pod. */
  get pod(): string {
    return known(this.#pod?.metadata?.name, 'it was found when the system was attached');
  }

  /** A program that exits within the shortest grace period counts as shut down cleanly. */
  override kill(): Promise<string> {
    return this.#delete(SHORTEST_GRACE_SECONDS);
  }

  /** Uses the pod's own grace period. */
  override stop(): Promise<string> {
    return this.#delete(undefined);
  }

  async leave(): Promise<string | undefined> {
    let problem: string | undefined;
    try {
      if (this.#pod !== undefined && this.input === undefined) await this.start();
    } catch (error) {
      problem = errorMessage(error);
    }
    this.#body?.leave();
    await this.closeLog();
    return problem;
  }

  protected async embody(): Promise<ServerBody> {
    const { access, choose, clock } = this.#options;
    const deadlineMs = clock.now() + START_TIMEOUT_MS;
    let pod = await choose();
    for (; pod === undefined; pod = await choose()) {
      if (clock.now() > deadlineMs)
        throw new LaunchError(`the cluster has made no new pod for ${this.id} after ${formatDuration(START_TIMEOUT_MS)}`);
      await sleep(clock, ASK_AGAIN_MS);
    }
    this.#pod = pod;
    this.log(`${this.id} is the pod ${this.pod}`);
    return (this.#body = new PodBody((signal) => endOfPod(access, known(pod, 'it was chosen'), clock, signal)));
  }

  protected async serves(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      this.#pod = await this.#read();
      if (isReady(this.#pod)) return;
      await sleep(this.clock, ASK_AGAIN_MS, signal).catch(() => {});
    }
  }

  /** Does nothing: the harness does not own the pod. */
  protected override abandon(): Promise<void> {
    return Promise.resolve();
  }

  protected hear(): void {}

  protected ending(end: BodyEnd): string {
    return this.endingOfOthers(end);
  }

  protected override problem(_lastWords: string, end?: BodyEnd): string {
    if (end) return `the pod ${this.pod} of ${this.id} ended before it was ready (${this.ending(end)}): kubectl logs ${this.pod}`;
    const obstacle = this.#pod && obstacleTo(this.#pod);
    return `the pod ${this.pod} of ${this.id} is not ready after ${formatDuration(START_TIMEOUT_MS)}${obstacle ? `: ${obstacle.reason}` : ''}`;
  }

  async #delete(gracePeriodSeconds: number | undefined): Promise<string> {
    const { access } = this.#options;
    const { uid = '', creationTimestamp, ownerReferences = [] } = this.#pod?.metadata ?? {};
    // Only a whole record shows that a pod has no owner.
    if (creationTimestamp !== undefined && ownerReferences.length === 0)
      throw new LaunchError(`the pod ${this.pod} is not deleted, because no controller such as a Deployment would make it again`);
    this.exitExpected = true;
    const core = access.config.makeApiClient(CoreV1Api);
    const deleted = core.deleteNamespacedPod({
      name: this.pod,
      namespace: access.namespace,
      ...(gracePeriodSeconds !== undefined && { gracePeriodSeconds }),
      // Another pod may have the name by now. The server ignores the query if there is a body.
      body: { preconditions: { uid }, ...(gracePeriodSeconds !== undefined && { gracePeriodSeconds }) },
    });
    await answered(access, `delete the pod ${this.pod}`, deleted);
    return this.ended;
  }

  #read(): Promise<V1Pod> {
    const { access } = this.#options;
    const core = access.config.makeApiClient(CoreV1Api);
    return answered(
      access,
      `ask for the pod ${this.pod}`,
      core.readNamespacedPod({ name: this.pod, namespace: access.namespace }),
    );
  }
}

class PodBody implements ServerBody {
  readonly stdin = new PassThrough();
  /** These stay empty: the output remains in the cluster. */
  readonly stdout = new PassThrough();
  readonly stderr = new PassThrough();
  readonly ended: Promise<BodyEnd>;
  readonly #left = new AbortController();

  constructor(end: (signal: AbortSignal) => ReturnType<typeof endOfPod>) {
    this.ended = this.#end(end(this.#left.signal));
  }

  /** Does nothing. PodMember deletes the pod itself, because the cluster may refuse. */
  kill(): void {}

  /** Stops watching. After that, `ended` never settles. */
  leave(): void {
    this.#left.abort();
  }

  async #end(end: ReturnType<typeof endOfPod>): Promise<BodyEnd> {
    try {
      const { exitCode, reason } = await end;
      const remark = reason === 'OOMKilled' ? { remark: 'out of memory: its limit is too low' } : {};
      return { ...(exitCode === undefined ? { code: null, signal: null } : endOfExitCode(exitCode)), ...remark };
    } catch {
      return await new Promise<never>(() => {});
    } finally {
      this.stdout.end();
      this.stderr.end();
    }
  }
}
