// Sends commands of our own on a released session, and reads their rows. Sources: "Client/Server Protocol" of MySQL and of MariaDB.

import { type Dialogue, PLAN_COMMENT } from '../../plans/dialogue.ts';
import { type CallLabel, createPendingCall } from '../wire-protocol.ts';
import type { MysqlCapabilities } from './handshake.ts';
import { COMMAND, FIXED_SIZES, HEADER_BYTES, Packet } from './packets.ts';
import { MysqlResponse, type ResponsePhase } from './response.ts';

/** The values of a row by the names of their columns, in lower case. A NULL is absent. */
export type NamedRow = Readonly<Partial<Record<string, string>>>;

export type Rows =
  | { readonly kind: 'rows'; readonly rows: readonly NamedRow[] }
  | { readonly kind: 'error'; readonly code: string };

interface Column {
  readonly name: string;
  readonly type: number;
}

interface Reply {
  readonly response: MysqlResponse;
  readonly columns: readonly Packet[];
  readonly rows: readonly Packet[];
}

const LABEL: CallLabel = { protocol: 'mysql', kind: 'statement', name: 'EXPLAIN', role: 'control' };
const TYPE_FROM_END = 6;
const NULL_VALUE = 0xfb;

/** @param sql has one character for each byte */
export function* query(sql: string, capabilities: MysqlCapabilities): Dialogue<Rows> {
  const noAttributes = capabilities.hasQueryAttributes ? '\0\x01' : '';
  const reply = yield* exchange(frame(COMMAND.query, noAttributes + PLAN_COMMENT + sql), 'result', capabilities);
  return toRows(reply, reply.columns, readTextRow);
}

/** @param parameters the end of a COM_STMT_EXECUTE for the same placeholders */
export function* queryPrepared(sql: string, parameters: string, capabilities: MysqlCapabilities): Dialogue<Rows> {
  const prepared = yield* exchange(frame(COMMAND.prepare, PLAN_COMMENT + sql), 'prepared', capabilities);
  const { statementId, call } = prepared.response;
  if (statementId === undefined) return { kind: 'error', code: call.error ?? 'unknown' };
  const id = Buffer.from(Uint32Array.of(statementId).buffer).toString('latin1');
  // COM_STMT_CLOSE has no response.
  const commands = frame(COMMAND.execute, `${id}\0\x01\0\0\0${parameters}`) + frame(COMMAND.close, id);
  const reply = yield* exchange(commands, 'result', capabilities);
  // MariaDB does not repeat the columns that it has described, after the parameters.
  const described = prepared.columns.filter((packet) => packet.marker === 3 && readColumn(packet).name !== '?');
  return toRows(reply, reply.columns.length > 0 ? reply.columns : described, readBinaryRow);
}

function frame(command: number, body: string): string {
  const size = body.length + 1;
  return String.fromCharCode(size & 255, (size >> 8) & 255, size >> 16, 0, command) + body;
}

function* exchange(commands: string, phase: ResponsePhase, capabilities: MysqlCapabilities): Dialogue<Reply> {
  const response = new MysqlResponse(createPendingCall(LABEL, 0, 0), phase, capabilities);
  const columns: Packet[] = [];
  const rows: Packet[] = [];
  for (let bytes = yield Buffer.from(commands, 'latin1'); ; bytes = yield) {
    const packet = new Packet(bytes, 0, bytes.length, bytes.length);
    const before = response.phase;
    response.read(packet.copy());
    if (before === 'columns' || before === 'definitions') columns.push(packet);
    if (before === 'rows' && response.phase === 'rows') rows.push(packet);
    if (response.phase === 'done') return { response, columns, rows };
  }
}

type RowReader = (packet: Packet, columns: readonly Column[]) => (string | undefined)[];

function toRows({ response, rows }: Reply, definitions: readonly Packet[], readRow: RowReader): Rows {
  if (response.call.error !== undefined) return { kind: 'error', code: response.call.error };
  const columns = definitions.map(readColumn);
  const toNamed = (values: (string | undefined)[]): NamedRow =>
    Object.fromEntries(columns.map(({ name }, at) => [name, values[at]]));
  return { kind: 'rows', rows: rows.map((packet) => toNamed(readRow(packet, columns))) };
}

/** The catalog, the schema and two names of the table come first. MariaDB may add a field, so the type is found from the end. */
function readColumn(definition: Packet): Column {
  const packet = definition.copy();
  const [, , , , name = ''] = Array.from({ length: 5 }, () => packet.text(packet.lengthEncoded()));
  return {
    name: name.toLowerCase(),
    type: definition
      .copy()
      .skip(definition.size - HEADER_BYTES - TYPE_FROM_END)
      .integer(1),
  };
}

function readTextRow(packet: Packet, columns: readonly Column[]): (string | undefined)[] {
  return columns.map(() => {
    if (packet.copy().integer(1) !== NULL_VALUE) return packet.text(packet.lengthEncoded());
    packet.skip(1);
    return undefined;
  });
}

/** The bitmap of NULLs begins with two unused bits. Of the numbers, only integers are needed. */
function readBinaryRow(packet: Packet, columns: readonly Column[]): (string | undefined)[] {
  packet.skip(1);
  const nullBits = Array.from({ length: (columns.length + 9) >> 3 }, () => packet.integer(1));
  return columns.map(({ type }, at) => {
    if (((nullBits[(at + 2) >> 3] as number) & (1 << ((at + 2) & 7))) !== 0) return undefined;
    const size = FIXED_SIZES[type];
    return size === undefined ? packet.text(packet.lengthEncoded()) : String(packet.integer(size));
  });
}
