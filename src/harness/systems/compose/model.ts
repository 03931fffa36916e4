// The model of a compose file, as `compose config` prints it: with `extends`, `include`, variables
// and relative paths resolved. Compose v1 and v2 print some options in different forms.

import { isAbsolute } from 'node:path';
import { parseDocument, visit } from 'yaml';

type Labels = Record<string, string>;

/** 'source:target:mode', 'target', or the long form. */
export type ComposeMount = string | { type?: string; source?: string; read_only?: boolean };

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

export interface MountParts {
  readonly kind: 'path' | 'volume' | 'other';
  /** A path of this machine, or a key of `volumes`. */
  readonly source: string;
  readonly isReadOnly: boolean;
}

export function partsOf(mount: ComposeMount): MountParts {
  if (typeof mount !== 'string') {
    const { type, source = '', read_only: isReadOnly = false } = mount;
    const kind = type === 'bind' ? 'path' : type === 'volume' && source !== '' ? 'volume' : 'other';
    return { kind, source: unescaped(source), isReadOnly };
  }
  const [source = '', target, mode = ''] = mount.split(':');
  const kind = target === undefined ? 'other' : isAbsolute(source) ? 'path' : 'volume';
  return { kind, source: unescaped(source), isReadOnly: mode.split(',').includes('ro') };
}

export function withSource(mount: ComposeMount, source: string): ComposeMount {
  return typeof mount === 'string'
    ? `${escaped(source)}${mount.slice(mount.indexOf(':'))}`
    : { ...mount, source: escaped(source) };
}

/** In the model, `$$` stands for `$`. */
export function unescaped(text: string): string {
  return text.replaceAll('$$', '$');
}

export function escaped(text: string): string {
  return text.replaceAll('$', () => '$$');
}
