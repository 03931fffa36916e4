// Quotes the exceptions of members with blocked connections. A crash reporter or an exporter that cannot send its data may keep a
// crashed process alive, so the survey sees no exit. A log cannot tell that from an exception that was handled.

import { createReadStream } from 'node:fs';
import { safeLine } from '../../../runtime/plain-text.ts';
import { EntryReader } from '../../observe/logs/log-entries.ts';
import { namesException } from '../../observe/logs/trouble.ts';
import { readLines } from '../../systems/members/output-lines.ts';
import type { SeenMember } from '../../systems/members/seen-member.ts';
import { isConnectionError } from './exit-cause.ts';

const MAX_QUOTED_LENGTH = 180;

/** Resolves with a note on the first exception between these wall times that is no connection error. */
export async function noteHiddenCrash(
  { id, logFile }: Pick<SeenMember, 'id' | 'logFile'>,
  fromMs: number,
  untilMs: number,
): Promise<string[]> {
  let exception: string | undefined;
  const reader = new EntryReader(({ level, message, lines, wallMs }) => {
    const isOwn = level === 'error' && namesException(message) && !lines.some(isConnectionError);
    if (isOwn && wallMs >= fromMs && wallMs <= untilMs) exception ??= message;
  });
  await readLines(createReadStream(logFile), (line) => reader.add(line));
  reader.end();
  if (exception === undefined) return [];
  return [
    `in the survey, ${id} logged "${safeLine(exception, MAX_QUOTED_LENGTH)}". Blocked telemetry can keep a crashed process alive. To rule that out, allow its server with --allow-outside`,
  ];
}
