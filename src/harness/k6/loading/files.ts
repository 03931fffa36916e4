// The files of one script. A thread reads and compiles each once, and its users share the code.

import { realpathSync, statSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Script } from 'node:vm';
import { attempt } from '../../../runtime/attempt.ts';
import { errorMessage } from '../../../runtime/error-message.ts';
import { shortPath } from '../../../runtime/folders.ts';
import { RUNTIME } from '../rewriting/calls.ts';
import { OWN } from '../rewriting/code.ts';
import { MODULE, type ModuleSyntax, readModuleSyntax } from '../rewriting/module-syntax.ts';
import { rewriteModule, type RewrittenModule } from '../rewriting/rewrite.ts';
import { walk } from '../rewriting/syntax.ts';
import { type ParsedFile, parseFile, placeIn, ScriptError } from './parse.ts';
import { findUnsupported } from './unsupported.ts';
import { ENDINGS } from '../recognise.ts';

/** The variables that every module of a script has. A module may declare its own with these names. */
const SCOPE_NAMES =
  '__ENV,__VU,open,console,crypto,require,module,exports,globalThis,global,Math,setTimeout,clearTimeout,setInterval,clearInterval';

/** Returns the function that runs a module's body for one user. */
export type ModuleFactory = (runtime: object, link: object, scope: object) => () => void;

export interface ScriptFile extends Omit<ParsedFile, 'program'> {
  /** Undefined for CommonJS. */
  readonly syntax: ModuleSyntax | undefined;
  readonly code: RewrittenModule;
  /** The names of variables and properties outside the imports. */
  readonly names: ReadonlySet<string>;
}

/** The modules that a script can import without a file. */
export interface BuiltIns<User = never> {
  /** Returns the function that makes a module's exports for one user, or undefined if there is no such module. */
  find(specifier: string): ((user: User, specifier: string) => Record<string, unknown>) | undefined;
  /** Explains why a module cannot be imported, and names the nearest alternative. */
  whyMissing(specifier: string): string;
}

export class ScriptFiles {
  readonly entry: ScriptFile;
  readonly #builtIns: BuiltIns;
  readonly #files = new Map<string, ScriptFile>();
  readonly #resolved = new Map<string, string | undefined>();
  readonly #compiled = new Map<ScriptFile, (globals: object) => ModuleFactory>();
  readonly #folders = new Map<string, string>();
  readonly #mentions = new Map<string, boolean>();

  /**
   * Reads the script and all that it imports.
   * @param folder where the script's relative paths begin. Default: the folder of its file
   * @throws AggregateError of ScriptErrors
   */
  constructor(path: string, builtIns: BuiltIns, folder?: string) {
    this.#builtIns = builtIns;
    if (folder !== undefined) this.#folders.set(realpathSync(path), folder);
    this.entry = this.read(realpathSync(path));
  }

  /** Returns where the relative paths of a file begin. */
  folderOf(path: string = this.entry.path): string {
    return this.#folders.get(path) ?? dirname(path);
  }

  get paths(): string[] {
    return [...this.#files.keys()];
  }

  /** Whether any file has a variable, a property or an import with this name. */
  mentions(name: string): boolean {
    let isMentioned = this.#mentions.get(name);
    if (isMentioned === undefined)
      this.#mentions.set(
        name,
        (isMentioned = [...this.#files.values()].some(
          ({ names, syntax }) =>
            names.has(name) || syntax?.imports.some((each) => each.names.some(({ imported }) => imported === name)) === true,
        )),
      );
    return isMentioned;
  }

  /** Whether a file may load another with `require`. That one is read only when the script runs. */
  get requiresFiles(): boolean {
    return [...this.#files.values()].some(({ source }) => /\brequire\s*\((?!['"](k6|https:))/.test(source));
  }

  /** Whether the text of any file contains this text. */
  includes(text: string): boolean {
    return [...this.#files.values()].some(({ source }) => source.includes(text));
  }

  /** Returns a file, and reads it and its imports if they are new. @throws AggregateError of ScriptErrors */
  read(path: string): ScriptFile {
    const problems: string[] = [];
    const file = this.#read(path, problems);
    if (file === undefined || problems.length > 0)
      throw new AggregateError(
        problems.map((problem) => new ScriptError(problem)),
        problems.join('; '),
      );
    return file;
  }

  /** Returns the path of the file that an import names, or undefined if it names no file that exists. */
  resolve(specifier: string, importer: string): string | undefined {
    const key = `${importer}\0${specifier}`;
    if (!this.#resolved.has(key)) this.#resolved.set(key, findFile(specifier, this.folderOf(importer)));
    return this.#resolved.get(key);
  }

  /** @param globals the properties that the user's code has added to `globalThis` */
  factoryOf(file: ScriptFile, globals: object): ModuleFactory {
    let compiled = this.#compiled.get(file);
    if (compiled === undefined) this.#compiled.set(file, (compiled = this.#compile(file)));
    return compiled(globals);
  }

  /** Rewrites the stack of an error, so that its frames have the lines and columns of the script's own files. */
  mapStack(error: unknown): void {
    if (!(error instanceof Error) || typeof error.stack !== 'string' || mapped.has(error)) return;
    mapped.add(error);
    const lines = error.stack.split('\n').flatMap((line) => {
      const [place, path = '', row, column] = /(?<=^\s+at (?:.*\(|async )?)(\/.*):(\d+):(\d+)/.exec(line) ?? [];
      const file = this.#files.get(path);
      if (place === undefined || file === undefined) return [line];
      const { text } = file.code;
      const offset = offsetOf(text, Number(row), Number(column));
      // Each rewritten function has a second frame, for the call of its own body.
      if (/^\([^()]*\)(,new\.target)?\)\}/.test(text.slice(offset, offset + 200)) && text.startsWith('})', offset - 2)) return [];
      return [line.replace(place, () => `${path}:${file.position(file.code.sourceOffset(offset))}`)];
    });
    Reflect.set(error, 'stack', lines.join('\n').replaceAll(`${OWN}default`, 'default'));
  }

  #read(path: string, problems: string[]): ScriptFile | undefined {
    const known = this.#files.get(path);
    if (known !== undefined) return known;
    let parsed: ParsedFile;
    try {
      parsed = parseFile(path);
    } catch (error) {
      problems.push(error instanceof ScriptError ? error.message : `${shortPath(path)}: ${errorMessage(error)}`);
      return undefined;
    }
    const { program, ...rest } = parsed;
    const syntax = parsed.isModule ? readModuleSyntax(program) : undefined;
    const code = rewriteModule(program, parsed.source, syntax);
    const file = { ...rest, syntax, code, names: findNames(parsed) };
    this.#files.set(path, file);
    this.#mentions.clear();
    for (const { specifier, offset } of syntax?.imports ?? []) {
      if (this.#builtIns.find(specifier) !== undefined) continue;
      const imported = this.resolve(specifier, path);
      if (imported === undefined) problems.push(`${placeIn(file, offset)}: ${this.#builtIns.whyMissing(specifier)}`);
      else this.#read(imported, problems);
    }
    problems.push(...findUnsupported(parsed, syntax?.imports ?? [], code.immediateCalls));
    return file;
  }

  #compile({ path, code, isModule, names }: ScriptFile): (globals: object) => ModuleFactory {
    // `with` makes the lookup of every global variable slow, so only a script that may add one gets it.
    const withGlobals = this.mentions('globalThis') || this.mentions('global') ? `with(${OWN}globals)` : '';
    const iteration = names.has('__ITER') ? `let __ITER;${MODULE}.onIteration((number)=>{__ITER=number});` : '';
    const head = `(function(${OWN}globals){${withGlobals}return function(${RUNTIME},${MODULE},{${SCOPE_NAMES}}){${iteration}`;
    const text = `${head}return function(){${isModule ? "'use strict';" : ''}\n${code.text}\n}}})`;
    return new Script(text, { filename: path, lineOffset: -1 }).runInThisContext() as (globals: object) => ModuleFactory;
  }
}

const mapped = new WeakSet<Error>();

function offsetOf(text: string, line: number, column: number): number {
  const breaks = /\r\n|[\n\r\u2028\u2029]/g;
  for (let row = 1; row < line; row++) breaks.exec(text);
  return breaks.lastIndex + column - 1;
}

/** Returns the names in a file, outside its imports. An async function counts as the name 'async'. */
function findNames({ program }: ParsedFile): Set<string> {
  const names = new Set<string>();
  walk(program, (node) => {
    if (node.type === 'Identifier') names.add(node.name);
    else if ('async' in node && node.async) names.add('async');
    return node.type !== 'ImportDeclaration';
  });
  return names;
}

function findFile(specifier: string, folder: string): string | undefined {
  if (!/^(\.{0,2}\/|\.{1,2}$|file:)/.test(specifier)) return undefined;
  const path = specifier.startsWith('file:') ? fileURLToPath(specifier) : resolve(folder, specifier);
  const candidates = [...ENDINGS.map((ending) => path + ending), path.replace(/\.js$/, '.ts')];
  const found = candidates.find((each) => attempt(() => statSync(each).isFile()));
  return found && realpathSync(found);
}
