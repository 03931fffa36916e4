// The model of a compose file, as `compose config` prints it: with `extends`, `include`, variables
// and relative paths resolved. Compose v1 and v2 print some options in different forms.

import type * as Yaml from 'yaml';
import { onDemand } from '../../../../runtime/on-demand.ts';
import { type ComposeMount, escaped, partsOf } from '../../docker/mount-parts.ts';

const yaml = onDemand<typeof Yaml>('yaml');

type Labels = Record<string, string>;

export type PrintedPort =
  | string
  | number
  | { host_ip?: string; published?: string | number; target: string | number; protocol?: string };

export interface ModelService {
  image?: string;
  build?: {
    context?: string;
    dockerfile?: string;
    dockerfile_inline?: string;
    args?: Record<string, unknown>;
    additional_contexts?: Record<string, string>;
    tags?: string[];
    cache_to?: unknown;
    labels?: Labels;
  };
  pull_policy?: string;
  provider?: unknown;
  container_name?: string;
  hostname?: string;
  environment?: Record<string, unknown>;
  labels?: Labels;
  volumes?: ComposeMount[];
  volumes_from?: string[];
  networks?: Record<string, { aliases?: string[]; ipv4_address?: string } | null>;
  network_mode?: string;
  pid?: string;
  ipc?: string;
  ports?: PrintedPort[];
  expose?: (string | number)[];
  command?: string | string[] | null;
  entrypoint?: unknown;
  healthcheck?: { test?: string | string[] };
  cgroup_parent?: string;
  profiles?: string[];
  scale?: number;
  deploy?: { replicas?: number };
  depends_on?: Record<string, { condition?: string; required?: boolean }>;
  /** 'service' or 'service:alias'. */
  links?: string[];
  /** 'name:alias', which Compose passes to the engine as it is. */
  external_links?: string[];
  /** 'name=address' or 'name:address', or addresses by name. */
  extra_hosts?: string[] | Record<string, string>;
  secrets?: unknown[];
  configs?: unknown[];
  pre_start?: { image?: string }[];
  post_start?: unknown;
  pre_stop?: unknown;
  use_api_socket?: boolean;
}

/** A volume or a network. */
export interface ComposeResource {
  name?: string;
  external?: unknown;
  internal?: boolean;
  driver?: string;
  driver_opts?: Record<string, string>;
  ipam?: { config?: { subnet?: string; gateway?: string }[] };
  labels?: Labels;
}

/** A compose file, typed only as far as the harness reads or changes it. Other options are kept. */
export interface ComposeModel {
  /** Project name. Compose v1 does not print it. */
  name?: string;
  services?: Record<string, ModelService>;
  volumes?: Record<string, ComposeResource | null>;
  networks?: Record<string, ComposeResource | null>;
  secrets?: Record<string, { file?: string } | null>;
  configs?: Record<string, { file?: string; content?: string } | null>;
}

/** Returns the namespaces (network, PID, IPC) that a service shares with another service, and that service's name. */
export function sharedWith(service: ModelService): { option: 'network_mode' | 'pid' | 'ipc'; other: string }[] {
  return (['network_mode', 'pid', 'ipc'] as const).flatMap((option) => {
    const [, other] = /^service:(.+)/.exec(service[option] ?? '') ?? [];
    return other === undefined ? [] : [{ option, other }];
  });
}

export function parseComposeModel(printed: string): ComposeModel {
  const { parseDocument, visit } = yaml();
  const document = parseDocument(printed);
  visit(document, {
    Scalar(_key, node) {
      // Compose v1 prints YAML 1.1, in which a string such as 1e3 needs no quotes. This parser reads it as a number, so restore
      // the string.
      if (typeof node.value === 'number' && String(node.value) !== node.source) node.value = node.source;
    },
  });
  // Copies through JSON, because a YAML alias would let two services share one object.
  return JSON.parse(JSON.stringify(document.toJS({ maxAliasCount: -1 }) ?? {})) as ComposeModel;
}

const USUAL_SOCKET = '/var/run/docker.sock';
export const ENGINE_SOCKET = /(docker|podman)\.sock/;

export function isEngineSocket(mount: ComposeMount): boolean {
  return partsOf(mount).kind === 'path' && ENGINE_SOCKET.test(JSON.stringify(mount));
}

/** Replaces `use_api_socket` with the mount that Compose would add, so that the service gets the run's filter of the engine. */
export function mountApiSocket(service: ModelService, dockerHost: string | undefined): void {
  if (service.use_api_socket !== true) return;
  delete service.use_api_socket;
  const [, source = USUAL_SOCKET] = /^unix:\/\/(\/.+)/.exec(dockerHost ?? '') ?? [];
  service.volumes = [...(service.volumes ?? []), `${escaped(source)}:${USUAL_SOCKET}`];
}

/** Whether a service can ask the engine about containers, as Traefik does. */
export function mountsEngineSocket({ volumes = [] }: ModelService): boolean {
  return volumes.some(isEngineSocket);
}
