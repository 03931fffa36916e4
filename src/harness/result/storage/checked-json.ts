// Reads JSON files that must fit a schema. Each error names the file, and the field if any.

import { z } from 'zod';
import { errorMessage } from '../../../runtime/error-message.ts';
import { readSavedText } from '../../../runtime/saved-text.ts';
import { ResultError } from './error.ts';

/**
 * Reads a JSON file, and validates it.
 * @param what the kind of content, for messages, such as 'gate'
 * @param version the document's current `schemaVersion`, if it has one
 * @throws ResultError missing, unreadable, empty, truncated, not-json, newer-schema or invalid
 */
export async function readChecked<T>(path: string, schema: z.ZodType<T>, what: string, version = Infinity): Promise<T> {
  const text = await readSavedText(path).catch((cause: NodeJS.ErrnoException) => {
    if (cause.code === 'ENOENT') throw new ResultError('missing', `no ${what} at ${path}: correct the path`, { cause });
    throw new ResultError('unreadable', `${path} cannot be read: ${errorMessage(cause)}. Name a file that you may read`, {
      cause,
    });
  });
  const document = parseJson(text, path);
  refuseNewerVersion(document, version, path);
  const checked = schema.safeParse(document);
  if (checked.success) return checked.data;
  throw new ResultError(
    'invalid',
    `${path} is not a valid ${what}: ${problems(checked.error)}. Correct those fields, or make the file again`,
  );
}

/** @throws ResultError newer-schema if a later release has written the document */
export function refuseNewerVersion(document: unknown, known: number, file: string): void {
  const { schemaVersion: version } = (document ?? {}) as { schemaVersion?: unknown };
  if (typeof version !== 'number' || version <= known) return;
  throw new ResultError(
    'newer-schema',
    `${file} has schema version ${version}, and this Windtunnel reads version ${known}: update Windtunnel`,
  );
}

const REMEDY = 'Correct the file, or repeat the command that wrote it';

/** @throws ResultError empty, truncated or not-json */
export function parseJson(text: string, file: string): unknown {
  if (text.trim() === '') throw new ResultError('empty', `${file} is empty. ${REMEDY}`);
  try {
    return JSON.parse(text);
  } catch (error) {
    const reason = (error as SyntaxError).message.replaceAll(/\s+/g, ' ');
    if (isCutOff(text.trimEnd(), reason)) {
      throw new ResultError('truncated', `${file} is cut off after ${Buffer.byteLength(text)} bytes (${reason}). ${REMEDY}`, {
        cause: error,
      });
    }
    throw new ResultError('not-json', `${file} is not JSON: ${reason}. ${REMEDY}`, { cause: error });
  }
}

/** Whether a JSON syntax error means that the text is truncated, judged by V8's message and the text's last character. */
function isCutOff(text: string, reason: string): boolean {
  const position = /at position (\d+)/.exec(reason)?.[1];
  return (
    /Unexpected end|Unterminated/.test(reason) ||
    Number(position) >= text.length ||
    (/^\s*[[{]/.test(text) && !text.endsWith(text.trimStart().startsWith('[') ? ']' : '}'))
  );
}

/** Lists the first few problems, such as 'scenarios[0].totals.ok: ...'. */
export function problems(error: z.ZodError): string {
  const shown = error.issues.slice(0, 3).map(({ path, message }) => `${z.core.toDotPath(path) || 'the top level'}: ${message}`);
  const more = error.issues.length - shown.length;
  return shown.join('; ') + (more > 0 ? `; and ${more} more` : '');
}
