// Lists the names that users' programs rely on: exports with their members, flags and JSON fields.

import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { API, type Checker, SignatureKind, type Symbol as Named, SymbolFlags, type Type } from 'typescript/sync';
import { type Command, withAliases } from '../../../src/cli/command.ts';

/** A name and what has it, such as 'windtunnel run: --seed' or '/pool Pool: acquire'. */
type Name = `${string}: ${string}`;

const ROOT = resolve(import.meta.dirname, '../../..');

const readJson = (path: string): unknown => JSON.parse(readFileSync(path, 'utf8'));

export const ADVICE =
  "bring back what was removed, and record what is unlisted: UPDATE_NAMES=1 npm run unit -- test/repository/releases -t 'only grow'";

/**
 * Compares today's names with a list in releases/names/. UPDATE_NAMES=1 adds the new ones to the
 * list first. Nothing takes a name out of it.
 */
export function compareWithList(file: string, names: readonly Name[]): { removed: Name[]; unlisted: Name[] } {
  const path = join(ROOT, 'releases', 'names', file);
  if (process.env['UPDATE_NAMES'] === '1') writeFileSync(path, formatNames([...listedNames(file), ...names]));
  const [listed, offered] = [new Set(listedNames(file)), new Set(names)];
  return {
    removed: [...listed].filter((name) => !offered.has(name)),
    unlisted: [...offered].filter((name) => !listed.has(name)),
  };
}

/** Includes hidden aliases. A flag that takes a value ends in '='. */
export function flagsOf({ name, options }: Command): Name[] {
  const flags = Object.entries(withAliases(options)).flatMap(([long, { short, placeholder }]) => {
    const value = placeholder === undefined ? '' : '=';
    return [`--${long}${value}`, ...(short === undefined ? [] : [`-${short}${value}`])];
  });
  return [`windtunnel: ${name}`, ...flags.map((flag): Name => `windtunnel ${name}: ${flag}`)];
}

interface Schema {
  readonly $ref?: string;
  readonly $defs?: Readonly<Record<string, Schema>>;
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly additionalProperties?: Schema | boolean;
  readonly items?: Schema;
  readonly anyOf?: readonly Schema[];
  readonly oneOf?: readonly Schema[];
}

/** Fields of the published schemas. */
export function jsonFields(): Name[] {
  const files = readdirSync(join(ROOT, 'results')).filter((file) => file.endsWith('schema.json'));
  return files.flatMap((file) => {
    const whole = readJson(join(ROOT, 'results', file)) as Schema;
    const fields = (schema: Schema | boolean | undefined, path: string, entered: readonly string[]): Name[] => {
      if (typeof schema !== 'object') return [];
      const { $ref, properties = {}, anyOf = [], oneOf = [] } = schema;
      if ($ref !== undefined)
        return entered.includes($ref) ? [] : fields(whole.$defs?.[$ref.replace('#/$defs/', '')], path, [...entered, $ref]);
      return [
        ...Object.entries(properties).flatMap(([key, value]): Name[] => [
          `${path}: ${key}`,
          ...fields(value, `${path}.${key}`, entered),
        ]),
        ...fields(schema.items, `${path}[]`, entered),
        ...fields(schema.additionalProperties, `${path}.*`, entered),
        ...[...anyOf, ...oneOf].flatMap((each) => fields(each, path, entered)),
      ];
    };
    return fields(whole, `${file} $`, []);
  });
}

const { exports } = readJson(join(ROOT, 'package.json')) as { exports: Record<string, { source?: string }> };

/** What each subpath exports when it runs. */
export async function exportedValues(): Promise<Name[]> {
  const names: Name[] = [];
  for (const [key, { source }] of Object.entries(exports)) {
    const module = source === undefined ? {} : ((await import(join(ROOT, source))) as object);
    names.push(...Object.keys(module).map((name): Name => `${key.slice(1)}: ${name}`));
  }
  return names;
}

/** What each subpath exports to the compiler, with members and the options of functions. */
export function exportedTypes(): Name[] {
  const api = new API({ cwd: ROOT });
  try {
    const [project] = api.createSnapshot({ openProjects: [join(ROOT, 'tsconfig.json')] }).getProjects();
    return Object.entries(exports).flatMap(([key, { source }]): Name[] => {
      const subpath = key.slice(1);
      if (source === undefined) return [`package: ${subpath}`];
      const file = project?.program.getSourceFile(join(ROOT, source));
      const module = file && project?.checker.getSymbolAtLocation(file);
      if (project === undefined || module === undefined) throw new Error(`the compiler has no module ${source}`);
      return project.checker.getExportsOfModule(module).flatMap((each) => namesOfExport(project.checker, subpath, each));
    });
  } finally {
    api.close();
  }
}

function namesOfExport(checker: Checker, subpath: string, exported: Named): Name[] {
  const symbol = exported.flags & SymbolFlags.Alias ? checker.getAliasedSymbol(exported) : exported;
  const owner = `${subpath} ${exported.name}`;
  const type = symbol.flags & SymbolFlags.Type ? checker.getDeclaredTypeOfSymbol(symbol) : undefined;
  const value = symbol.flags & SymbolFlags.Value ? checker.getTypeOfSymbol(symbol) : undefined;
  const signatures = [SignatureKind.Call, SignatureKind.Construct].flatMap((kind) =>
    value ? checker.getSignaturesOfType(value, kind) : [],
  );
  return [
    `${subpath}: ${exported.name}`,
    ...membersOf(checker, owner, type),
    ...membersOf(checker, `${owner} itself`, value),
    ...signatures.flatMap((signature) =>
      signature
        .getParameters()
        .flatMap((each, at) => membersOf(checker, `${owner} argument ${at + 1}`, checker.getTypeOfSymbol(each))),
    ),
  ];
}

/** Members that Windtunnel declares. The variants of a union are told apart by their tags. */
function membersOf(checker: Checker, owner: string, type: Type | undefined): Name[] {
  if (type?.isUnionType())
    return type.getTypes().flatMap((variant) => membersOf(checker, owner + tagOf(checker, variant), variant));
  if (type === undefined || !(type.isObjectType() || type.isIntersectionType()) || checker.isArrayLikeType(type)) return [];
  const isOurs = ({ name, declarations }: Named) =>
    /^[a-z]\w*$/i.test(name) && name !== 'prototype' && !declarations.some(({ path }) => path.includes('/node_modules/'));
  return checker
    .getPropertiesOfType(type)
    .filter(isOurs)
    .map(({ name }): Name => `${owner}: ${name}`);
}

function tagOf(checker: Checker, variant: Type): string {
  for (const key of ['kind', 'executor', 'type']) {
    const property = checker.getPropertyOfType(variant, key);
    const tag = property && checker.getTypeOfSymbol(property);
    if (tag?.isStringLiteralType()) return ` ${tag.value}`;
  }
  return '';
}

/** Reads lines such as 'windtunnel run: --seed= --ui='. */
function listedNames(file: string): Name[] {
  return readFileSync(join(ROOT, 'releases', 'names', file), 'utf8')
    .split('\n')
    .flatMap((line) => {
      const [owner = '', names] = line.split(': ');
      return names?.split(' ').map((name): Name => `${owner}: ${name}`) ?? [];
    });
}

/** Writes one sorted line for each owner. */
function formatNames(names: readonly Name[]): string {
  const byOwner = Map.groupBy([...new Set(names)].sort(), (name) => name.split(': ')[0]);
  return [...byOwner].map(([owner, all]) => `${owner}: ${all.map((name) => name.split(': ')[1]).join(' ')}\n`).join('');
}
