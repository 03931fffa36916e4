// Reads and changes mounts, in the forms of Docker and Compose.

import { isAbsolute } from 'node:path';

/** A mount in a compose file: 'source:target:mode', 'target', or the long form with fields. */
export type ComposeMount = string | { type?: string; source?: string; target?: string; read_only?: boolean };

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

/** In a compose file, `$$` stands for `$`. */
export function unescaped(text: string): string {
  return text.replaceAll('$$', '$');
}

export function escaped(text: string): string {
  return text.replaceAll('$', () => '$$');
}
