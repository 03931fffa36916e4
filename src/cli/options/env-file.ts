// The flag --env-file, which sets the environment variables that a scenario reads.

import { stat } from 'node:fs/promises';
import { formatBytes } from '../../runtime/numbers.ts';
import { sum } from '../../runtime/sum.ts';
import { rememberTokens } from '../../runtime/secrets.ts';
import { findTokens } from '../../runtime/tokens.ts';
import { type Invocation, list, type OptionSpec, readNamedFile } from '../command.ts';
import { UsageError } from '../../runtime/exit-code.ts';

export const ENV_FILE_OPTION = {
  multiple: true,
  placeholder: 'FILE',
  description: 'set environment variables from lines of NAME=VALUE, unless they are set already; may be repeated',
} satisfies OptionSpec;

/** Linux starts no program with a larger variable, and by default none with a larger environment. */
const MAX_VARIABLE_BYTES = 128 * 1_024;
const MAX_ENVIRONMENT_BYTES = 2 * 1_024 * 1_024;
/** The kernel also counts the pointer to each variable. */
const POINTER_BYTES = 8;

/**
 * Adds the files' variables to the environment. As with Node's own flag, a later file overrides an earlier one.
 * @throws UsageError
 */
export async function loadEnvFiles(
  invocation: Invocation<{ 'env-file': typeof ENV_FILE_OPTION }>,
  environment = process.env,
): Promise<void> {
  const paths = list(invocation, 'env-file');
  const files = await Promise.all(paths.map(readEnvFile));
  const all = new Map(files.flatMap((variables) => [...variables]));
  checkSize(
    `the variables of ${paths.join(' and ')} take`,
    sum([...all], (each) => sizeOf(each) + POINTER_BYTES),
    MAX_ENVIRONMENT_BYTES,
  );
  for (const variables of files.toReversed())
    for (const [name, value] of variables) {
      environment[name] ??= value;
      rememberTokens(findTokens(value));
    }
}

async function readEnvFile(path: string): Promise<Map<string, string>> {
  const { size } = await stat(path).catch(() => ({ size: 0 }));
  checkSize(`${path} has`, size, MAX_ENVIRONMENT_BYTES);
  const variables = parseEnvFile(await readNamedFile(path), path);
  if (process.platform === 'linux')
    for (const variable of variables)
      checkSize(`${variable[0].slice(0, 60)} in ${path} has`, sizeOf(variable), MAX_VARIABLE_BYTES);
  return variables;
}

function sizeOf([name, value]: readonly [string, string]): number {
  return Buffer.byteLength(`${name}=${value}\0`);
}

function checkSize(subject: string, bytes: number, limit: number): void {
  if (bytes > limit)
    throw new UsageError(
      `--env-file: ${subject} ${formatBytes(bytes)}, and no program can start with more than ${formatBytes(limit)}. Put large data into a file, and its path into a variable`,
    );
}

/** A quoted value may have several lines, and a quote after a backslash does not end it. */
const QUOTED = ['"', "'", '`'].map((quote) => String.raw`${quote}(?:\\${quote}|[^${quote}])*${quote}`).join('|');
const BLANKS = String.raw`[^\S\n]*`;
/** An assignment, a comment or an empty line. */
const ENTRY = String.raw`${BLANKS}(?:(?:export[^\S\n]+)?([\w.-]+)${BLANKS}=${BLANKS}(${QUOTED}|[^#\n]*)${BLANKS})?(?:#[^\n]*)?(?:\n|$)`;

/**
 * Reads the values as the package dotenv does, but refuses the lines that it would skip. Node's own parser lets an empty value
 * swallow the next line, and cuts a value at an escaped quote.
 * @throws UsageError that omits the line, which may hold a secret
 */
function parseEnvFile(text: string, path: string): Map<string, string> {
  const [entry, variables] = [new RegExp(ENTRY, 'y'), new Map<string, string>()];
  for (let at = 0; at < text.length; at = entry.lastIndex) {
    const found = entry.exec(text);
    if (found === null)
      throw new UsageError(
        `line ${text.slice(0, at).split('\n').length} of ${path} is not NAME=VALUE: correct the line, or begin it with # to make it a comment`,
      );
    const [, name, value = ''] = found;
    if (name !== undefined) variables.set(name, unquote(value.trim()));
  }
  return variables;
}

/** Only \n and \r within double quotes are escapes. Every other backslash stays, also one before a quote. */
function unquote(value: string): string {
  const inner = /^(["'`])([^]*)\1$/.exec(value)?.[2] ?? value;
  return value.startsWith('"') ? inner.replaceAll('\\n', '\n').replaceAll('\\r', '\r') : inner;
}
