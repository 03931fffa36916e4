// The flag --env-file, which sets the environment variables that a scenario reads.

import { parseEnv } from 'node:util';
import { type Invocation, list, type OptionSpec, readNamedFile, UsageError } from '../command.ts';

export const ENV_FILE_OPTION = {
  multiple: true,
  placeholder: 'FILE',
  description: 'set environment variables from lines of NAME=VALUE, unless they are set already; may be repeated',
} satisfies OptionSpec;

/**
 * Adds the files' variables to the environment. As with Node's own flag, a later file overrides an earlier one.
 * @throws UsageError
 */
export async function loadEnvFiles(
  invocation: Invocation<{ 'env-file': typeof ENV_FILE_OPTION }>,
  environment = process.env,
): Promise<void> {
  const texts = await Promise.all(list(invocation, 'env-file').map(readEnvFile));
  for (const text of texts.toReversed()) for (const [name, value] of Object.entries(parseEnv(text))) environment[name] ??= value;
}

/** Refuses lines that Node's parser would skip or join to the next name. The message omits the line, which may hold a secret. */
async function readEnvFile(path: string): Promise<string> {
  const text = (await readNamedFile(path)).replaceAll(/\r\n?/g, '\n');
  const withoutQuoted = text.replaceAll(/(?<=^[^#=\n]+= *)(["'`])[^]*?\1/gm, (value) => value.replaceAll(/[^\n]/g, ''));
  const at = withoutQuoted.split('\n').findIndex((line) => !/^\s*(#|$|(export\s+)?[\w.-]+\s*=)/.test(line));
  if (at >= 0) throw new UsageError(`line ${at + 1} of ${path} is not NAME=VALUE`);
  return text;
}
