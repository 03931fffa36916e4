// Finds the documented setting with which a server joins a cluster. A word in a schema or in a value is no such setting.

import type { ServiceSetting } from './seal/settings.ts';

/** Flags of Redis, MongoDB and NATS, and system properties of JGroups. Variables and scripts hold flags too. */
const FLAG =
  /(?<![\w-])(?:--cluster-enabled\W+yes|--cluster\s+create|--sentinel\b|--replSet\b|--routes(?=\W+nats)|-Djgroups(?=\.))/;
const PROGRAM = /(?<=^\S*)\b(?:redis|valkey)-sentinel\b/;
/** Lines in the configuration of Redis, Elasticsearch, Akka and JGroups. */
const DIRECTIVE =
  /\bcluster-enabled\W+yes|\bsentinel monitor(?= \S+ \S+ [\d$])|\bdiscovery\.seed_hosts\b|\bseed-nodes(?=(?:\.\d+)?\s*[=:])|urn:org:jgroups/i;
/** Variables of the images of MongoDB and Keycloak, and of Elixir's releases. */
const VARIABLE = /^(?:MONGODB_REPLICA_SET_MODE|RELEASE_NODE|JGROUPS_DISCOVERY_\w+)$/;
const SEED_VARIABLE = /seed[-_.]?(?:nodes|hosts)$/i;

/** Returns the setting's name without its value. @param services the names of all services of the project */
export function findClusterSetting({ kind, name, text }: ServiceSetting, services: readonly string[]): string | undefined {
  // Services often share a folder with the files of all of them.
  if (kind === 'file') return undefined;
  if (kind === 'variable') {
    const listsPeers = SEED_VARIABLE.test(name) && text.split(/[^\w.-]+/).some((host) => services.includes(host));
    if (listsPeers || VARIABLE.test(name)) return name;
  }
  const match = FLAG.exec(text) ?? DIRECTIVE.exec(`${name}=${text}`) ?? (kind === 'command' ? PROGRAM.exec(text) : null);
  return match?.[0].replaceAll(/\s+/g, ' ');
}
