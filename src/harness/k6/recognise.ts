// Tells a k6 script from a scenario, without running either.

import { statSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import type * as Acorn from 'acorn';
import { attempt } from '../../runtime/attempt.ts';
import { onDemand } from '../../runtime/on-demand.ts';
import { readSavedTextSync } from '../../runtime/saved-text.ts';
import { scriptFlagsOf } from './given-variables.ts';

const acorn = onDemand<typeof Acorn>('acorn');

const OF_K6 = /^(k6(\/|$)|https:\/\/jslib\.k6\.io\/)/;
const OF_WINDTUNNEL = /^@windtunnel\/|\/scenario\/scenario\.[jt]s$/;
/** The usual import of a scenario, which saves loading the parser. */
const SCENARIO_IMPORT = /^(import .*|\}) from ['"](@windtunnel\/|node:|.*\/scenario\/scenario\.[jt]s['"])/m;
/** Matches the tokens after `export` that a script has, and a scenario does not. */
const SCRIPT_EXPORT = /^(default (async )?(function|\( \w* ?\) =>)|(const|let|var) options |\{[^}]* options )/;
const MAX_FILES = 200;

/** Endings that an import of a script may leave out. */
export const ENDINGS: readonly string[] = ['', '.js', '.ts', '/index.js', '/index.ts'];

interface Outline {
  readonly specifiers: readonly string[];
  /** How many of its exports are those of a script. */
  readonly scriptExports: number;
}

/** A run asks about its file several times, and a bundle is large. */
const outlines = new Map<string, Outline>();

/**
 * Whether a file, or a file that it imports, imports a module of k6. A file that imports Windtunnel is a scenario.
 * Otherwise a script exports both options and a function. One is enough if an imported file is missing, so that the error names it.
 */
export function isK6Script(path: string): boolean {
  if (path === scriptFlagsOf(process.env).stdinPath) return true;
  const paths = new Set([path]);
  let [scriptExports, isIncomplete] = [0, false];
  for (const each of paths) {
    const file = ENDINGS.map((ending) => each + ending).find((candidate) => attempt(() => statSync(candidate).isFile()));
    const source = (file && attempt(() => readSavedTextSync(file))) ?? '';
    if (SCENARIO_IMPORT.test(source) && !/['"]k6[/'"]/.test(source)) return false;
    const outline = outlines.get(source) ?? readOutline(source);
    outlines.set(source, outline);
    const { specifiers } = outline;
    if (each === path) ({ scriptExports } = outline);
    isIncomplete ||= file === undefined;
    if (specifiers.some((specifier) => OF_WINDTUNNEL.test(specifier))) return false;
    if (specifiers.some((specifier) => OF_K6.test(specifier))) return true;
    for (const specifier of specifiers.filter((text) => text.startsWith('.')))
      if (paths.size < MAX_FILES) paths.add(resolve(dirname(file ?? each), specifier));
  }
  return scriptExports >= (isIncomplete ? 1 : 2);
}

function readOutline(source: string): Outline {
  const tokens = /\b(import|require|options)\b|\bfrom\s*['"]/.test(source) ? readTokens(source) : [];
  const specifiers = tokens.flatMap((token, at) => {
    if (!/^['"]/.test(token)) return [];
    const [specifier, before] = [token.slice(1, -1), tokens[at - 1]];
    // A minifier may have renamed `require`.
    const isRequired = before === '(' && (tokens[at - 2]?.endsWith('require') === true || /^k6\/[a-z/]+$/.test(specifier));
    return before === 'from' || before === 'import' || isRequired ? [specifier] : [];
  });
  const exports = tokens.filter((token, at) => token === 'export' && SCRIPT_EXPORT.test(tokens.slice(at + 1, at + 50).join(' ')));
  return { specifiers, scriptExports: exports.length };
}

/** Only the parser can tell every regular expression from a division. TypeScript and wrong code are read as far as possible. */
function readTokens(source: string): string[] {
  let tokens: string[] = [];
  const onToken = ({ start, end }: Acorn.Token): void => void tokens.push(source.slice(start, end));
  const options = { ecmaVersion: 'latest', allowImportExportEverywhere: true, allowReturnOutsideFunction: true } as const;
  if (attempt(() => acorn().parse(source, { ...options, onToken })) !== undefined) return tokens;
  tokens = [];
  attempt(() => {
    for (const token of acorn().tokenizer(source, options)) onToken(token);
  });
  return tokens;
}
