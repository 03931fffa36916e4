// Runs the modules of a script for one user, so that each user has module variables of its own.

import { resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { attempt } from '../../../runtime/attempt.ts';
import { didYouMean } from '../../../runtime/did-you-mean.ts';
import { NAMESPACE } from '../rewriting/module-syntax.ts';
import { RUNTIME_HELPERS } from '../rewriting/runtime.ts';
import type { ScriptFile, ScriptFiles } from './files.ts';
import { placeIn, ScriptError } from './parse.ts';

export type Exports = Record<string, unknown>;

/** What a user gives to its modules. */
export interface Surroundings {
  /** Returns a built-in module, or undefined if the specifier names none. */
  builtIn(specifier: string): Exports | undefined;
  /** Throws the error for a module that does not exist. */
  missing(specifier: string): never;
  /** Reads a file from the first of the folders that has it. */
  open(path: string, mode: unknown, folders: readonly string[]): unknown;
  /** Variables that all modules have, such as `__ENV`. */
  readonly variables: Readonly<Record<string, unknown>>;
}

interface Instance {
  /** For CommonJS, the module may replace this object. */
  exports: Exports;
  readonly isModule: boolean;
  hasEnded: boolean;
}

type Assign = (read: (name: string) => unknown) => void;

export class ModuleInstances {
  readonly #files: ScriptFiles;
  readonly #surroundings: Surroundings;
  readonly #instances = new Map<ScriptFile, Instance>();
  readonly #builtIns = new Map<string, Instance>();
  /** Functions that assign the imported variables of a module. Those of a dependency come before those of its importer. */
  readonly #importers: (() => void)[] = [];
  readonly #onIteration: ((number: number) => void)[] = [];
  readonly #globals: Exports = Object.create(null) as Exports;
  readonly #globalThis: object;
  /** The folder of the module whose body is running. */
  #folder: string;
  #hasCycle = false;

  constructor(files: ScriptFiles, surroundings: Surroundings) {
    this.#files = files;
    this.#surroundings = surroundings;
    this.#folder = files.folderOf();
    const { variables } = surroundings;
    this.#globalThis = new Proxy(this.#globals, {
      get: (own, name: string): unknown =>
        name in own ? own[name] : name in variables ? variables[name] : Reflect.get(globalThis, name),
      has: (own, name) => name in own || name in variables || name in globalThis,
    });
  }

  /** Runs the script's own file and its imports, and returns its exports. */
  runEntry(): Exports {
    const instance = this.#instanceOf(this.#files.entry);
    return new Proxy({}, { get: (_target, name: string) => readExport(instance, name) });
  }

  beginIteration(number: number): void {
    for (const set of this.#onIteration) set(number);
  }

  #load(specifier: string, importer: ScriptFile): Instance {
    const known = this.#builtIns.get(specifier);
    if (known !== undefined) return known;
    const exports = this.#surroundings.builtIn(specifier);
    if (exports === undefined)
      return this.#instanceOf(
        this.#files.read(this.#files.resolve(specifier, importer.path) ?? this.#surroundings.missing(specifier)),
      );
    exports['default'] ??= exports;
    const instance = { exports, isModule: true, hasEnded: true };
    this.#builtIns.set(specifier, instance);
    return instance;
  }

  #instanceOf(file: ScriptFile): Instance {
    const known = this.#instances.get(file);
    this.#hasCycle ||= known?.hasEnded === false;
    if (known !== undefined) return known;
    const instance: Instance = { exports: {}, isModule: file.isModule, hasEnded: false };
    this.#instances.set(file, instance);
    const folder = this.#files.folderOf(file.path);
    const scope = {
      ...this.#surroundings.variables,
      globalThis: this.#globalThis,
      global: this.#globalThis,
      open: (path: unknown, mode: unknown) => this.#surroundings.open(String(path), mode, [this.#folder, folder]),
      require: (specifier: unknown) => this.#load(String(specifier), file).exports,
      ...(!file.isModule && { module: instance, exports: instance.exports }),
    };
    const outer = this.#folder;
    this.#folder = folder;
    try {
      const body = this.#files.factoryOf(file, this.#globals)(RUNTIME_HELPERS, this.#linkOf(file, instance), scope);
      body.call(file.isModule ? undefined : instance.exports);
    } finally {
      this.#folder = outer;
    }
    instance.hasEnded = true;
    if (this.#hasCycle) this.#assignImports();
    return instance;
  }

  #assignImports(): void {
    for (const assign of this.#importers) assign();
  }

  /** Returns the functions that the rewritten `import` and `export` statements of a module call. */
  #linkOf(file: ScriptFile, { exports }: Instance): object {
    const define = (name: string, get: () => unknown): void =>
      void Object.defineProperty(exports, name, { get, enumerable: true });
    return {
      export: (getters: readonly (readonly [string, () => unknown])[]) => getters.forEach(([name, get]) => define(name, get)),
      import: (specifier: string, assign: Assign) => {
        const source = this.#load(specifier, file);
        checkImports(file, specifier, source);
        // In a cycle of imports, a variable may not be initialised yet.
        const read = (name: string): unknown =>
          source.hasEnded ? readExport(source, name) : attempt(() => readExport(source, name));
        assign(read);
        if (!this.#builtIns.has(specifier)) this.#importers.push(() => assign(read));
      },
      forward: (specifier: string, names: readonly (readonly [own: string, imported: string])[]) => {
        const source = this.#load(specifier, file);
        const all = Object.keys(source.exports).filter((name) => name !== 'default' && !Object.hasOwn(exports, name));
        const pairs = names.flatMap((pair) => (pair[0] === NAMESPACE ? all.map((name) => [name, name] as const) : [pair]));
        for (const [own, imported] of pairs)
          Object.defineProperty(exports, own, { get: () => readExport(source, imported), enumerable: true, configurable: true });
      },
      changed: (value: unknown) => (this.#assignImports(), value),
      onIteration: (set: (number: number) => void) => this.#onIteration.push(set),
      meta: { resolve: (path: string) => pathToFileURL(resolve(this.#files.folderOf(file.path), path)).href },
    };
  }
}

function readExport({ exports, isModule }: Instance, name: string): unknown {
  const isWhole = name === NAMESPACE || (name === 'default' && !isModule && !Object.hasOwn(Object(exports) as object, 'default'));
  return isWhole ? exports : exports[name];
}

/** Throws if a file uses an imported name that the module does not export. */
function checkImports(file: ScriptFile, specifier: string, { exports, isModule, hasEnded }: Instance): void {
  if (!isModule || !hasEnded) return;
  for (const statement of file.syntax?.imports ?? [])
    for (const { imported, local, offset } of statement.specifier === specifier ? statement.names : []) {
      if (imported === NAMESPACE || imported in exports || !file.names.has(local ?? '')) continue;
      const names = Object.keys(exports);
      const advice = didYouMean(imported, names) || `; it has ${names.join(', ') || 'no exports'}`;
      throw new ScriptError(`${placeIn(file, offset)}: '${specifier}' has no export '${imported}'${advice}`);
    }
}
