// Fetches a pod's metrics through the API server, because this machine may be unable to reach the pod directly.

import { Readable } from 'node:stream';
import type { V1Container, V1Pod } from '@kubernetes/client-node';
import type { ApiAccess } from './api/api-access.ts';
import { ask, podsPath } from './api/api-stream.ts';
import { lastingContainers } from './api/container-state.ts';
import { nameOf } from './api/pod-watch.ts';

const PORT_ANNOTATION = 'prometheus.io/port';

/** Returns the port of a pod's metrics. Undefined if the pod has no port called `wanted`, or declares no ports. */
export function metricsPortOf(pod: V1Pod, own: V1Container, wanted: number | string | undefined): number | undefined {
  if (typeof wanted === 'number') return wanted;
  const ports = [own, ...lastingContainers(pod)].flatMap((container) => container.ports ?? []);
  if (wanted !== undefined) return ports.find(({ name }) => name === wanted)?.containerPort;
  const annotated = Number(pod.metadata?.annotations?.[PORT_ANNOTATION]);
  if (annotated > 0) return annotated;
  return (ports.find(({ name }) => name?.includes('metrics')) ?? own.ports?.[0])?.containerPort;
}

export async function getFromPod(
  access: ApiAccess,
  { pod, port, path }: { readonly pod: V1Pod; readonly port: number; readonly path: string },
  headers: Readonly<Record<string, string>>,
  signal: AbortSignal,
): Promise<Response> {
  // The path is normalized separately, so that '..' cannot lead to another part of the API.
  const { pathname, search } = new URL(`http://pod${path}`);
  const answer = await ask(access, {
    path: `${podsPath(access)}/${nameOf(pod)}:${port}/proxy${pathname}${search}`,
    headers,
    signal,
  });
  return new Response(Readable.toWeb(answer) as ReadableStream<Uint8Array>, { status: answer.statusCode ?? 0 });
}
