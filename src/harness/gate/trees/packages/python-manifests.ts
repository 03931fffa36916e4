// Reads what a manifest or lock file of Python asks for, without comments, settings of tools and the project's own version.

import { basename } from 'node:path';
import { jsonObjectIn } from '../../../../runtime/attempt.ts';

export interface PythonManifest {
  /** Two versions of a file with the same entries install the same packages. */
  readonly entries: readonly string[];
  /** The exact versions that the file allows, by the normalised name of the package. */
  readonly pins: ReadonlyMap<string, readonly string[]>;
}

type Pin = readonly [name: string, version: string];

/** @param text '' for a side that lacks the file */
export function readPythonManifest(file: string, text: string): PythonManifest {
  const name = basename(file);
  const lines = text
    .split(/\r?\n/)
    .map((line) => line.replace(/(^|\s)#.*/, '').trim())
    .filter((line) => line !== '');
  if (name === 'Pipfile.lock') return readPipfileLock(text);
  if (/^(uv|poetry|pdm)\.lock$|^pylock\./.test(name)) return readTomlLock(lines);
  const entries =
    name === 'pyproject.toml' ? selectFromPyproject(lines) : name.startsWith('setup.') ? selectFromSetup(lines) : lines;
  // A requirement with a marker may not apply to this machine.
  const exact = entries.flatMap((entry) => (entry.includes(';') ? [] : [...entry.matchAll(EXACT)]));
  return toManifest(
    entries,
    exact.map(([, each = '', version = '']) => [each, version]),
  );
}

const EXACT = /(?:^|["'])(\w[\w.-]*)(?:\[[^\]]*\])?\s*==\s*(\d[\w.!+]*)(?![\w.!+*])/g;

/** Normalises the name of a package, as PEP 503 describes. */
export function normaliseName(name: string): string {
  return name.toLowerCase().replaceAll(/[-_.]+/g, '-');
}

function toManifest(entries: readonly string[], pins: readonly Pin[]): PythonManifest {
  const byName = Map.groupBy(pins, ([name]) => normaliseName(name));
  return {
    entries: entries.toSorted(),
    pins: new Map([...byName].map(([name, all]) => [name, all.map(([, version]) => version)])),
  };
}

function readPipfileLock(text: string): PythonManifest {
  const { _meta, ...groups } = jsonObjectIn(text) ?? {};
  const packages = Object.values(groups).flatMap((group) =>
    Object.entries((group ?? {}) as Record<string, { readonly version?: unknown; readonly ref?: unknown } | null>),
  );
  return toManifest(
    packages.map(([name, each]) => JSON.stringify([name, each?.version, each?.ref])),
    packages.flatMap(([name, each]): Pin[] =>
      typeof each?.version === 'string' ? [[name, each.version.replace('==', '')]] : [],
    ),
  );
}

/** Lock files are generated, so each key of a package has a line of its own. */
function readTomlLock(lines: readonly string[]): PythonManifest {
  const [, ...tables] = lines.join('\n').split(/^\[\[packages?\]\]$/m);
  const packages = tables.filter((table) => !/^source = \{ (editable|virtual) /m.test(table));
  const read = (table: string, key: string): string => new RegExp(`^${key} = ["'](.*)["']`, 'm').exec(table)?.[1] ?? '';
  return toManifest(
    packages.map((table) => table.match(/^(name|version|source|resolved_reference|revision|vcs) = .*/gm)?.join() ?? ''),
    packages.map((table): Pin => [read(table, 'name'), read(table, 'version')]).filter(([, version]) => version !== ''),
  );
}

function selectFromPyproject(lines: readonly string[]): string[] {
  let [table, key] = ['', ''];
  return lines.filter((line) => {
    const header = /^\[+([^\],]+)\]+$/.exec(line)?.[1];
    if (header !== undefined) [table, key] = [header, ''];
    key = /^([\w.-]+)\s*=/.exec(line)?.[1] ?? key;
    return (
      header === undefined &&
      /^(project|tool\.(poetry|uv|pdm))\..*(dependencies|sources)|^dependency-groups/.test(`${table}.${key}`)
    );
  });
}

function selectFromSetup(lines: readonly string[]): string[] {
  return lines.flatMap((line) => line.match(/[\w.[\]-]+\s*(?:[=~!<>]=|[<>])\s*\d[\w.,*=~!<> ]*;?/g) ?? []);
}
