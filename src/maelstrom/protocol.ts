// Messages of Maelstrom nodes, as described in doc/protocol.md of github.com/jepsen-io/maelstrom.

import { jsonObjectIn } from '../runtime/attempt.ts';

export interface Body {
  readonly type: string;
  /** Chosen by the sender. A message with this id expects an answer. */
  readonly msg_id?: number;
  /** The `msg_id` that this message answers. */
  readonly in_reply_to?: number;
  readonly [field: string]: unknown;
}

export interface Packet {
  readonly src: string;
  readonly dest: string;
  readonly body: Body;
}

/** Maelstrom's errors. After a definite one, the operation did not happen and never will. */
export const ERRORS = {
  timeout: { code: 0, isDefinite: false },
  'node-not-found': { code: 1, isDefinite: true },
  'not-supported': { code: 10, isDefinite: true },
  'temporarily-unavailable': { code: 11, isDefinite: true },
  'malformed-request': { code: 12, isDefinite: true },
  crash: { code: 13, isDefinite: false },
  abort: { code: 14, isDefinite: true },
  'key-does-not-exist': { code: 20, isDefinite: true },
  'key-already-exists': { code: 21, isDefinite: true },
  'precondition-failed': { code: 22, isDefinite: true },
  'txn-conflict': { code: 30, isDefinite: true },
} as const;

export type ErrorName = keyof typeof ERRORS;

export function errorBody(name: ErrorName, text: string, inReplyTo: number): Body {
  return { type: 'error', in_reply_to: inReplyTo, code: ERRORS[name].code, text };
}

/** Codes that Maelstrom does not define are indefinite. */
export function errorOf(code: unknown): { readonly name: string; readonly isDefinite: boolean } {
  const known = Object.entries(ERRORS).find(([, error]) => error.code === code);
  return known === undefined
    ? { name: `error-${String(code)}`, isDefinite: false }
    : { name: known[0], isDefinite: known[1].isDefinite };
}

/** Undefined if the line is not a message. */
export function packetOf(line: string): Packet | undefined {
  const { src, dest, body } = (jsonObjectIn(line) ?? {}) as Partial<Packet>;
  const isPacket = typeof src === 'string' && typeof dest === 'string' && typeof body?.type === 'string';
  return isPacket ? { src, dest, body } : undefined;
}
