// Builds the multipart body of `-F` and `--form-string`, whose values are parsed as curl parses them.

import { basename, extname } from 'node:path';
import { encodeMultipart, type FormPart } from '../../harness/workloads/http/multipart.ts';
import { UsageError } from '../../runtime/exit-code.ts';

export interface FormField {
  /** The flag's value, such as 'photo=@tea.png;type=image/png'. */
  readonly text: string;
  /** Whether '@', '<' and ';' in the value are ordinary characters, as with --form-string. */
  readonly isLiteral: boolean;
}

/** Content types by file extension, the same as curl's. */
const TYPES: ReadonlyMap<string, string> = new Map([
  ['.gif', 'image/gif'],
  ['.jpg', 'image/jpeg'],
  ['.jpeg', 'image/jpeg'],
  ['.png', 'image/png'],
  ['.svg', 'image/svg+xml'],
  ['.txt', 'text/plain'],
  ['.htm', 'text/html'],
  ['.html', 'text/html'],
  ['.pdf', 'application/pdf'],
  ['.xml', 'application/xml'],
]);

type FormFileReader = (path: string) => Promise<Buffer>;

/** @throws UsageError */
export async function formOf(fields: readonly FormField[], read: FormFileReader): Promise<{ body: Buffer; boundary: string }> {
  const parts: FormPart<Buffer>[] = [];
  for (const field of fields) parts.push(await partOf(field, read));
  const { boundary, pieces } = encodeMultipart(parts);
  return { body: Buffer.concat(pieces.map((piece) => Buffer.from(piece))), boundary };
}

async function partOf({ text, isLiteral }: FormField, read: FormFileReader): Promise<FormPart<Buffer>> {
  const [, name, rest = ''] = /^([^=]+)=(.*)$/s.exec(text) ?? [];
  // The message does not quote the text, because it may be a secret.
  if (name === undefined) throw new UsageError('--form takes NAME=VALUE, NAME=@FILE or NAME=<FILE');
  const { sign, value, ...given } = isLiteral
    ? { sign: '', value: rest, type: undefined, filename: undefined }
    : valueOf(name, rest);
  const filename = given.filename ?? (sign === '@' ? basename(value) : undefined);
  const known = [filename, sign === '' ? undefined : value].map((each) => TYPES.get(extname(each ?? '').toLowerCase()));
  const guessed = known.find((each) => each !== undefined) ?? (sign === '@' ? 'application/octet-stream' : undefined);
  const type = given.type ?? (filename === undefined && guessed === 'text/plain' ? undefined : guessed);
  return { name, filename, type, content: sign === '' ? value : await read(value) };
}

/** Matches text in double quotes, or up to the next ';'. */
const WORD = String.raw`\s*("(?:[^"\\]|\\.)*"(?=\s*(?:;|$))|[^;]*)\s*`;

function valueOf(
  name: string,
  text: string,
): { sign: string; value: string; type: string | undefined; filename: string | undefined } {
  const [whole = '', sign = '', value = ''] = new RegExp(`^([@<]?)${WORD}`, 's').exec(text) ?? [];
  let [type, filename]: (string | undefined)[] = [];
  for (const [all, key, word = ''] of text.slice(whole.length).matchAll(new RegExp(`;\\s*(?:(type|filename)=)?${WORD}`, 'gis'))) {
    if (key?.toLowerCase() === 'filename') filename = unquoted(word);
    else if (key !== undefined) type = word.trim();
    // Any other part after `type=` is a parameter of that content type, such as its charset.
    else if (type !== undefined && !/^(headers|encoder)=/i.test(word)) type += all;
    else
      throw new UsageError(
        `--form ${name}=... may only have ';type=' and ';filename=' after its value; to send a ';', write --form-string`,
      );
  }
  if (/[\r\n]/.test(type ?? ''))
    throw new UsageError(`--form ${name}=... has a line break in its type: write the type on one line, such as ;type=image/png`);
  return { sign, value: unquoted(value), type, filename };
}

function unquoted(word: string): string {
  return /^"(?:[^"\\]|\\.)*"$/s.test(word) ? word.slice(1, -1).replaceAll(/\\(["\\])/g, '$1') : word.trim();
}
