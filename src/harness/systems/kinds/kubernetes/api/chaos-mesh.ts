// Disturbs the network of pods with Chaos Mesh, if the cluster has it.

import { randomBytes } from 'node:crypto';
import { CustomObjectsApi } from '@kubernetes/client-node';
import type { Clock } from '../../../../../runtime/clock.ts';
import { poll } from '../../../../../runtime/wait.ts';
import { type ApiAccess, answered, isNotFound, KubernetesError } from './api-access.ts';

export type Disturbance =
  | { readonly kind: 'partition' }
  /** Affects only outgoing packets. */
  | { readonly kind: 'delay'; readonly delayMs: number; readonly jitterMs: number };

export interface Chaos {
  isInForce(): Promise<boolean>;
  /** Resolves when the pod's network is back to normal. */
  lift(): Promise<void>;
}

const KIND = { group: 'chaos-mesh.org', version: 'v1alpha1', plural: 'networkchaos' } as const;
/** Time after which Chaos Mesh removes the network fault by itself. This restores the network if the harness has died. */
const LONGEST = '15m';
const LIMIT_MS = 30_000;
const POLL_INTERVAL_MS = 200;

interface NetworkChaos {
  readonly status?: {
    readonly conditions?: readonly { readonly type: string; readonly status: string }[];
    readonly experiment?: {
      readonly containerRecords?: readonly {
        readonly events?: readonly { readonly type: string; readonly message?: string }[];
      }[];
    };
  };
}

export function networkChaosOf(name: string, namespace: string, pod: string, disturbance: Disturbance): object {
  return {
    apiVersion: `${KIND.group}/${KIND.version}`,
    kind: 'NetworkChaos',
    metadata: { name, namespace, labels: { 'app.kubernetes.io/managed-by': 'windtunnel' } },
    spec: {
      mode: 'all',
      selector: { pods: { [namespace]: [pod] } },
      duration: LONGEST,
      ...(disturbance.kind === 'partition'
        ? { action: 'partition', direction: 'both' }
        : { action: 'delay', delay: { latency: `${disturbance.delayMs}ms`, jitter: `${disturbance.jitterMs}ms` } }),
    },
  };
}

export class ChaosMesh {
  readonly #access: ApiAccess;
  readonly #api: CustomObjectsApi;
  readonly #clock: Clock;
  readonly #signal: AbortSignal | undefined;

  /** @param signal aborts any wait for Chaos Mesh to apply or undo a disturbance */
  constructor(access: ApiAccess, clock: Clock, signal?: AbortSignal) {
    this.#signal = signal;
    this.#access = access;
    this.#api = access.config.makeApiClient(CustomObjectsApi);
    this.#clock = clock;
  }

  /** Checks that Chaos Mesh is installed. @throws KubernetesError if the cluster does not have Chaos Mesh */
  async find(): Promise<void> {
    const access = this.#access;
    const { namespace } = access;
    await answered(access, 'use Chaos Mesh', this.#api.listNamespacedCustomObject({ ...KIND, namespace })).catch(
      (error: Error) => {
        if (!isNotFound(error.cause)) throw error;
        throw new KubernetesError(
          `Chaos Mesh is not installed in the cluster of ${access.context}: see chaos-mesh.org for how to install it`,
          {
            cause: error,
          },
        );
      },
    );
  }

  /**
   * Partitions or delays a pod's network, and resolves when that is in effect.
   * @throws KubernetesError; the disturbance is then removed again
   */
  async disturb(pod: string, disturbance: Disturbance): Promise<Chaos> {
    const { namespace } = this.#access;
    const name = `windtunnel-${randomBytes(4).toString('hex')}`;
    const object = { ...KIND, namespace, name };
    const what = `disturb the network of ${pod}`;
    const body = networkChaosOf(name, namespace, pod, disturbance);
    await answered(this.#access, what, this.#api.createNamespacedCustomObject({ ...KIND, namespace, body }));
    const read = async () => (await answered(this.#access, what, this.#api.getNamespacedCustomObject(object))) as NetworkChaos;
    const chaos: Chaos = {
      isInForce: async () => isInjected(await read()),
      lift: async () => {
        await answered(this.#access, `undo what disturbs ${pod}`, this.#api.deleteNamespacedCustomObject(object));
        // The Chaos Mesh resource disappears when Chaos Mesh has removed the network fault.
        await this.#until(`the Chaos Mesh fault on ${pod} was not removed`, () =>
          read().then(
            () => false,
            (error: Error) => {
              if (isNotFound(error.cause)) return true;
              throw error;
            },
          ),
        );
      },
    };
    let last: NetworkChaos = {};
    try {
      await this.#until(
        `Chaos Mesh did not ${what}`,
        async () => isInjected((last = await read())),
        () => reasonIn(last),
      );
      return chaos;
    } catch (error) {
      await chaos.lift().catch(() => {});
      throw error;
    }
  }

  async #until(problem: string, holds: () => Promise<boolean>, reason = () => ''): Promise<void> {
    // `poll` does not get the signal, so that an interrupted run still checks once.
    const hasHeld = await poll(this.#clock, { intervalMs: POLL_INTERVAL_MS, timeoutMs: LIMIT_MS }, async () => {
      if (await holds()) return true;
      if (this.#signal?.aborted === true) throw new KubernetesError(`${problem} before the run was interrupted`);
      return false;
    });
    if (!hasHeld)
      throw new KubernetesError(
        `${problem} within ${LIMIT_MS / 1_000} s${reason()}. Check that the pods of Chaos Mesh are running, and read their logs`,
      );
  }
}

function isInjected({ status }: NetworkChaos): boolean {
  const holds = (name: string) => status?.conditions?.some((each) => each.type === name && each.status === 'True') === true;
  return holds('Selected') && holds('AllInjected');
}

function reasonIn({ status }: NetworkChaos): string {
  const events = status?.experiment?.containerRecords?.flatMap(({ events: all = [] }) => all) ?? [];
  const failure = events.findLast(({ type }) => type === 'Failed')?.message;
  return failure === undefined ? '' : `: ${failure}`;
}
