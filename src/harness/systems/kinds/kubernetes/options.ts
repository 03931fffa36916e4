// Options for workloads of a Kubernetes cluster.

import { z } from 'zod';
import { deferred } from '../../../../runtime/deferred.ts';
import type { Duration } from '../../../../runtime/duration.ts';
import { duration, integer, matching, oneOf, options, text, trueOrFalse } from '../../../options/options.ts';
import { serviceName } from '../../services/options.ts';

export interface KubernetesService {
  /** Labels that only this service's pods have in the namespace, such as { app: 'api' }. */
  readonly labels: Readonly<Record<string, string>>;
  /** Number of pods, 1 to 100. Default 1. */
  readonly count?: number;
  /**
   * host:port of an ingress or node port that the load reaches. Default: the load uses absolute URLs.
   * @remarks Agents in the cluster use the name of the Service, such as 'api.shop:8080'.
   */
  readonly address?: string;
  /**
   * The container that is the member, in a pod with sidecars. Default: the one in the annotation
   * kubectl.kubernetes.io/default-container, or else the one named like the service, or the first.
   */
  readonly container?: string;
  /** Time that a member has to become ready, before the load and after a fault. Default '3m'. */
  readonly readyWithin?: Duration;
  /**
   * Path of Prometheus metrics, such as '/metrics'.
   * @remarks Each pod is scraped through the API server.
   */
  readonly metrics?: string;
  /**
   * Number or name of the pod's port for `metrics`, which then defaults to '/metrics'. Default: the annotation prometheus.io/port, or
   * else a port with 'metrics' in its name, or the container's first port.
   */
  readonly metricsPort?: number | string;
}

export interface KubernetesOptions {
  /** Context in the kubeconfig. Default: the current one. */
  readonly context?: string;
  /** Namespace of the pods. Default: that of the context, or else 'default'. */
  readonly namespace?: string;
  /**
   * Services by name.
   * @remarks Requests that name only a path go to the last one.
   */
  readonly services: Readonly<Record<string, KubernetesService>>;
  /** Whether the cluster has Chaos Mesh, which can cut off and slow pods. Default false. */
  readonly chaosMesh?: boolean;
  /** How the fault `crash` ends a member. */
  readonly crash?: {
    /**
     * 'kill' sends SIGKILL from a pod with hostPID on the member's node. 'delete' deletes the
     * member's pod, which gets SIGTERM first. Default: 'kill' if the cluster allows it.
     */
    readonly by?: 'kill' | 'delete';
    /** Image of the pod that kills, with a /bin/sh. Default: the member's image. */
    readonly image?: string;
    /** Namespace of the pod that kills, which must allow hostPID. Default: that of the members. */
    readonly namespace?: string;
  };
}

export interface Kubernetes extends KubernetesOptions {
  readonly kind: 'kubernetes';
}

/**
 * Tests services that are already deployed in a Kubernetes cluster, and leaves them deployed.
 * @remarks Injected faults can kill their pods.
 * @example
 * ```ts
 * import { kubernetes } from '@windtunnel/harness/scenario';
 * const system = kubernetes({ services: { api: { labels: { app: 'api' }, address: 'api:80' } } });
 * ```
 */
export function kubernetes(system: KubernetesOptions): Kubernetes {
  return { ...system, kind: 'kubernetes' };
}

const PORT = "a port such as 9090, or its name such as 'metrics'";
const LABELS = "must be labels such as { app: 'api' }";

const service = deferred(() =>
  options(
    {
      labels: z.record(z.string(), z.string(LABELS), LABELS).refine((labels) => Object.keys(labels).length > 0, LABELS),
      count: integer(1, 100).default(1),
      address: matching(/^.+:\d+$/, "an address such as 'api.shop:8080'").optional(),
      container: text('the name of a container').optional(),
      readyWithin: duration({ zero: 'refused' }).default(180_000),
      metrics: matching(/^\//, "a path such as '/metrics'").optional(),
      metricsPort: z.union([integer(1, 65_535), matching(/[a-z]/, PORT)], `must be ${PORT}`).optional(),
    },
    "a service such as { labels: { app: 'api' } }",
  ).transform((given) => (given.metricsPort === undefined ? given : { ...given, metrics: given.metrics ?? '/metrics' })),
);

export const kubernetesSchema = deferred(() =>
  options({
    kind: z.literal('kubernetes'),
    context: text('the name of a context').optional(),
    namespace: text('the name of a namespace').optional(),
    services: z
      .record(serviceName(), service, "must be an object such as { api: { labels: { app: 'api' } } }")
      .refine((services) => Object.keys(services).length > 0, 'must have at least one service'),
    chaosMesh: trueOrFalse().default(false),
    crash: options({
      by: oneOf('kill', 'delete').optional(),
      image: text('the name of an image').optional(),
      namespace: text('the name of a namespace').optional(),
    }).prefault({}),
  }),
);

export type ValidKubernetes = z.output<typeof kubernetesSchema>;

/** Members of each service: 'postgres', or 'api-1' and 'api-2'. */
export function podMembers({ services }: ValidKubernetes): { readonly id: string; readonly service: string }[] {
  return Object.entries(services).flatMap(([name, { count }]) =>
    Array.from({ length: count }, (_, at) => ({ id: count === 1 ? name : `${name}-${at + 1}`, service: name })),
  );
}
