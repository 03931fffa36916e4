// Decides whether a blocked connection explains the exit of a member. The member's own last error decides, because the order of
// events cannot: a crash reporter tries to connect just before an exit that has another cause.

import { namesException, troubleIn, withoutColours } from '../../observe/logs/trouble.ts';
import type { BlockedExit } from '../../systems/outside/outside-guard.ts';

/** The words of operating systems and drivers for a connection that was refused or cut. */
const CONNECTION_ERROR =
  /ECONNRE(?:FUSED|SET)|EPIPE|broken pipe|(?:connection|socket) (?:is |was )?(?:refused|reset|closed|terminated|lost)|closed the connection|max retries/i;
const IP_AND_PORT = /\b\d+(?:\.\d+){3}:\d+/;

export function isCausedByBlocking({ exit, addresses, followsAttempt }: BlockedExit): boolean {
  if (exit.signal !== null) return false;
  const lines = withoutColours(exit.outputTail ?? '').split('\n');
  const error = findLastError(lines);
  const message = error ?? lines.at(-1) ?? '';
  if (addresses.some((address) => namesServer(message, address))) return true;
  if (error === undefined) return followsAttempt;
  return followsAttempt && isConnectionError(error) && !IP_AND_PORT.test(error);
}

export function isConnectionError(text: string): boolean {
  return CONNECTION_ERROR.test(text);
}

/** Returns the error with its indented details. An exception comes first, because a launcher may log an error after it. */
function findLastError(lines: readonly string[]): string | undefined {
  const isError = (line: string): boolean => troubleIn(line)?.level === 'error';
  const error = lines.findLast((line) => isError(line) && namesException(line)) ?? lines.findLast(isError);
  if (error === undefined) return undefined;
  const later = lines.slice(lines.lastIndexOf(error) + 1);
  const end = later.findIndex((line) => !/^\s/.test(line));
  return [error, ...(end < 0 ? later : later.slice(0, end))].join('\n');
}

/** A member knows a server by another host name than its firewall does, so only the port is compared. */
function namesServer(text: string, address: string): boolean {
  const port = /:(\d+)$/.exec(address)?.[1];
  return port === undefined ? text.includes(address) : new RegExp(`(?::|port[=: ]+)${port}\\b`).test(text);
}
