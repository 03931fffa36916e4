// Watches the pods that match a label selector. A watch that ends is resumed. If the server can no longer resume the watch, or
// the watch has gone silent, the pods are listed again.

import { createInterface } from 'node:readline';
import type { V1Pod, V1PodList } from '@kubernetes/client-node';
import type { Clock } from '../../../../../runtime/clock.ts';
import { errorMessage } from '../../../../../runtime/error-message.ts';
import { repeatUntilAborted } from '../../../../../runtime/wait.ts';
import { ANSWER_MS, type ApiAccess, answered } from './api-access.ts';
import { jsonOf, podsPath, streamOf } from './api-stream.ts';

export interface PodWatchOptions {
  readonly access: ApiAccess;
  readonly labelSelector: string;
  readonly clock: Clock;
  /** Timestamps in `pod` are strings, although their type says Date. A deleted pod is passed in its last state. */
  readonly onChange: (pod: V1Pod, isGone: boolean) => void;
  /** Receives the reason whenever the pods cannot be listed. The watch keeps trying. */
  readonly onProblem: (problem: string) => void;
}

/** The server is asked to end each watch after this time. A watch that lasts longer has lost its connection. */
const WATCH_MS = 20_000;
const ASK_AGAIN_MS = 500;

export class PodWatch {
  readonly #options: PodWatchOptions;
  readonly #pods = new Map<string, V1Pod>();
  readonly #everSeen = new Set<string>();
  readonly #stopped = new AbortController();
  /** Aborts the current watch. */
  #round = new AbortController();
  #refreshed: Promise<void> | undefined;
  /** The `resourceVersion` to resume the watch from. Undefined if changes may have been missed. */
  #since: string | undefined;

  constructor(options: PodWatchOptions) {
    this.#options = options;
  }

  get pods(): readonly V1Pod[] {
    return [...this.#pods.values()];
  }

  /** Lists the pods, and starts to watch them. @throws KubernetesError unless the pods can be both listed and watched */
  async start(): Promise<void> {
    await this.#list(this.#stopped.signal);
    (await this.#watch(this.#stopped.signal)).destroy();
    void this.#follow();
  }

  /** Makes sure that `pods` is up to date. @throws KubernetesError */
  refresh(): Promise<void> {
    this.#round.abort();
    return (this.#refreshed ??= this.#list(this.#stopped.signal).finally(() => {
      this.#refreshed = undefined;
      void this.#follow();
    }));
  }

  /**
   * Adds the pods that the watch has not reported yet. Unlike `refresh`, this keeps the watch running. So no change of a known
   * pod is missed, such as an exit code that appears just before the pod is gone. Never rejects.
   */
  async pollForNewPods(): Promise<void> {
    const list = await this.#fetch(this.#stopped.signal).catch(() => undefined);
    for (const pod of list?.items ?? []) if (!this.#everSeen.has(uidOf(pod))) this.#changed(pod, false);
  }

  stop(): void {
    this.#stopped.abort();
  }

  async #follow(): Promise<void> {
    const { clock, onProblem } = this.#options;
    this.#round = new AbortController();
    const signal = AbortSignal.any([this.#stopped.signal, this.#round.signal]);
    await repeatUntilAborted(clock, ASK_AGAIN_MS, signal, async () => {
      if (this.#since === undefined)
        await this.#list(signal).catch((error: unknown) => signal.aborted || onProblem(errorMessage(error)));
      if (this.#since !== undefined) await this.#readChanges(signal).catch(() => signal.aborted || (this.#since = undefined));
    });
  }

  #fetch(signal: AbortSignal): Promise<V1PodList> {
    const { access, labelSelector } = this.#options;
    const path = `${podsPath(access)}?${new URLSearchParams({ labelSelector }).toString()}`;
    return answered(access, `list pods with the labels ${labelSelector}`, jsonOf<V1PodList>(access, { path, signal }));
  }

  async #list(signal: AbortSignal): Promise<void> {
    const { items, metadata } = await this.#fetch(signal);
    if (signal.aborted) return;
    this.#since = metadata?.resourceVersion;
    const listed = new Set(items.map(uidOf));
    for (const pod of this.pods) if (!listed.has(uidOf(pod))) this.#changed(pod, true);
    for (const pod of items) this.#changed(pod, false);
  }

  #watch(signal: AbortSignal): ReturnType<typeof streamOf> {
    const { access, labelSelector } = this.#options;
    const query = { labelSelector, watch: 'true', resourceVersion: this.#since ?? '', timeoutSeconds: `${WATCH_MS / 1_000}` };
    const answer = streamOf(access, { path: `${podsPath(access)}?${new URLSearchParams(query).toString()}`, signal });
    return answered(access, `watch pods with the labels ${labelSelector}`, answer);
  }

  /** Applies the pod changes of one watch request. Resolves when the server ends the watch normally. */
  async #readChanges(signal: AbortSignal): Promise<void> {
    const answer = await this.#watch(signal);
    const cancel = this.#options.clock.scheduleBackground(WATCH_MS + ANSWER_MS, () =>
      answer.destroy(new Error('the API server stopped sending pod changes')),
    );
    try {
      for await (const line of createInterface(answer)) {
        const { type, object } = JSON.parse(line) as { readonly type: string; readonly object: V1Pod };
        signal.throwIfAborted();
        if (type === 'ERROR')
          throw new Error('the API server ended the pod watch with an error, such as an expired resourceVersion');
        this.#since = object.metadata?.resourceVersion;
        this.#changed(object, type === 'DELETED');
      }
    } finally {
      cancel();
      answer.on('error', () => {}).destroy();
    }
  }

  #changed(pod: V1Pod, isGone: boolean): void {
    this.#everSeen.add(uidOf(pod));
    if (isGone) this.#pods.delete(uidOf(pod));
    else this.#pods.set(uidOf(pod), pod);
    this.#options.onChange(pod, isGone);
  }
}

export function uidOf({ metadata }: V1Pod): string {
  return metadata?.uid ?? '';
}

export function nameOf({ metadata }: V1Pod): string {
  return metadata?.name ?? '';
}
