// A write as it travels through the log, with the client and sequence that identify a retry.

import { lastingCopy } from '../../runtime/slab.ts';
import { ByteReader, ByteWriter, BytesError, problemOfValue } from './bytes.ts';
import type { SqlValue } from './bytes.ts';
import { CURRENT_RULES, rulesOf } from './rules.ts';

/**
 * Invariants of a command with a session (`clientId` not empty):
 * 1. `sequence` >= 1; a client never uses one twice for different commands.
 * 2. 1 <= `oldestPending` <= `sequence`.
 */
export interface Command {
  /**
   * Chosen by the client, unique among all clients, at most 256 UTF-8 bytes. Empty: no session, so
   * a retry is applied again.
   */
  readonly clientId: string;
  readonly sequence: number;
  /** The client has all answers below this sequence, so their results may be forgotten. */
  readonly oldestPending: number;
  /** Statements separated by ';', at most 1 MiB of UTF-8. They are applied all or not at all. */
  readonly sql: string;
  /** Only a single statement can have parameters (`?` and `?1`). */
  readonly params: readonly SqlValue[];
}

export const MAX_SQL_BYTES = 1 << 20;
export const MAX_PARAMS = 32_766;
/**
 * Larger commands delay heartbeats until the peers elect another leader. etcd's limit is 1.5 MiB.
 */
export const MAX_COMMAND_BYTES = 2 << 20;
const MAX_CLIENT_ID_BYTES = 256;

/** Shared by all calls, because encoding is synchronous. */
const writer = new ByteWriter(4_096);

/** The command breaks a rule above. Definitely not applied. */
export class CommandError extends Error {
  override readonly name = 'CommandError';
  readonly code = 'bad-command';
}

/** Equal commands have equal bytes. The first names the current rules. Throws CommandError. */
export function encodeCommand(command: Command): Uint8Array {
  const problem = problemOfCommand(command);
  if (problem !== undefined) throw new CommandError(problem);
  writer.reset();
  writer.byte(CURRENT_RULES.version);
  writer.text(command.clientId);
  writer.varint(command.sequence);
  writer.varint(command.oldestPending);
  writer.text(command.sql);
  writer.varint(command.params.length);
  for (const value of command.params) writer.value(value);
  if (writer.length > MAX_COMMAND_BYTES)
    throw new CommandError(
      `the write has ${writer.length} bytes, and the limit is ${MAX_COMMAND_BYTES}: send large values in parts`,
    );
  return lastingCopy(writer.view());
}

/**
 * Returns a command whose blobs are views of `bytes`. Throws BytesError for anything that
 * `encodeCommand` does not write. Bigints that are safe integers come back as numbers.
 */
export function decodeCommand(bytes: Uint8Array): Command {
  const reader = new ByteReader(bytes);
  rulesOf(reader.byte());
  const clientId = reader.text();
  const sequence = reader.varint();
  const oldestPending = reader.varint();
  const sql = reader.text();
  const params: SqlValue[] = reader.list(() => reader.value());
  reader.end();
  const command = { clientId, sequence, oldestPending, sql, params };
  const problem = problemOfCommand(command);
  if (problem !== undefined) throw new BytesError(problem);
  return command;
}

function problemOfCommand({ clientId, sequence, oldestPending, sql, params }: Command): string | undefined {
  if (!isCounter(sequence) || !isCounter(oldestPending))
    return `sequence ${sequence} and oldest pending ${oldestPending} must be integers >= 0`;
  if (clientId !== '') {
    if (exceeds(clientId, MAX_CLIENT_ID_BYTES))
      return `a client id has at most ${MAX_CLIENT_ID_BYTES} bytes: '${clientId.slice(0, 40)}...'`;
    if (sequence < 1) return `the sequence of a session begins at 1, not ${sequence}`;
    if (oldestPending < 1 || oldestPending > sequence)
      return `the oldest pending sequence is from 1 to the command's own ${sequence}, not ${oldestPending}`;
  }
  if (exceeds(sql, MAX_SQL_BYTES)) return `SQL of more than ${MAX_SQL_BYTES} bytes: pass data as parameters`;
  if (params.length > MAX_PARAMS) return `${params.length} parameters; at most ${MAX_PARAMS}`;
  for (let at = 0; at < params.length; at++) {
    const problem = problemOfValue(params[at] as SqlValue);
    if (problem !== undefined) return `parameter ${at + 1} ${problem}`;
  }
  return undefined;
}

/** A code unit takes at most three bytes, so a short text needs no counting. */
const exceeds = (text: string, bytes: number) => text.length * 3 > bytes && Buffer.byteLength(text) > bytes;

const isCounter = (value: number) => Number.isSafeInteger(value) && value >= 0;
