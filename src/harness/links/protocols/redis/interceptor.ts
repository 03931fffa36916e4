// Replaces a command with an unknown one, and then its error. That keeps the order of a pipeline, and aborts a MULTI.

import type { DatabaseInterceptor, StatementHost } from '../database-protocol.ts';
import { RespParser } from './resp-parser.ts';

const UNKNOWN = 'windtunnel_read_only';
const UNKNOWN_COMMAND = Buffer.from(`*1\r\n$${UNKNOWN.length}\r\n${UNKNOWN}\r\n`);
const READ_ONLY = Buffer.from("-READONLY You can't write against a read only replica.\r\n");

export function createRedisInterceptor(host: StatementHost): DatabaseInterceptor {
  const { toMember, toCaller } = host;
  const onCommand = (command: Buffer): Buffer => {
    const call = host.decode(command);
    return call !== undefined && host.execute(call, command)?.action === 'read-only' ? UNKNOWN_COMMAND : command;
  };
  const requests = new RespParser({
    takesInline: true,
    wantsWord: () => false,
    onValue: ({ bytes }) => toMember.replace(bytes, onCommand),
  });
  const responses = new RespParser({
    takesInline: false,
    wantsWord: ({ type }) => type === '-',
    onValue: ({ bytes, words: [error = ''] }) =>
      error.toLowerCase().includes(UNKNOWN) ? toCaller.replace(bytes, () => READ_ONLY) : toCaller.keep(bytes),
  });
  return {
    fromCaller: (bytes) => requests.read(bytes),
    fromMember(bytes) {
      responses.read(bytes);
      host.decodeReplies(true);
    },
  };
}
