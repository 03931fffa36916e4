// The model of a compose file, as `compose config` prints it: with `extends`, `include`, variables
// and relative paths resolved. Compose v1 and v2 print some options in different forms.

import { parseDocument, visit } from 'yaml';
import type { ComposeMount } from '../docker/mount-parts.ts';

type Labels = Record<string, string>;

export interface ComposeService {
  image?: string;
  build?: { tags?: unknown; cache_to?: unknown };
  pull_policy?: string;
  provider?: unknown;
  container_name?: string;
  environment?: Record<string, unknown>;
  labels?: Labels;
  volumes?: ComposeMount[];
  volumes_from?: string[];
  networks?: Record<string, { aliases?: string[] } | null>;
  network_mode?: string;
  pid?: string;
  ipc?: string;
}

/** A volume or a network. */
export interface ComposeResource {
  name?: string;
  external?: unknown;
  driver?: string;
  driver_opts?: Record<string, string>;
  labels?: Labels;
}

/** Has only the options that we read or change. The others stay as they are. */
export interface ComposeModel {
  services?: Record<string, ComposeService>;
  volumes?: Record<string, ComposeResource | null>;
  networks?: Record<string, ComposeResource | null>;
}

export function parseComposeModel(printed: string): ComposeModel {
  const document = parseDocument(printed);
  visit(document, {
    Scalar(_key, node) {
      // Compose v1 prints YAML 1.1, in which the text 1e3 needs no quotes.
      if (typeof node.value === 'number' && String(node.value) !== node.source) node.value = node.source;
    },
  });
  // Through JSON, because an alias would let two services share one object.
  return JSON.parse(JSON.stringify(document.toJS({ maxAliasCount: -1 }) ?? {})) as ComposeModel;
}
