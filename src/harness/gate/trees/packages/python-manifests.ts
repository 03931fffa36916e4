// Reads what a manifest or lock file of Python asks for. Only text that is known not to affect an install is left out: comments,
// the settings of other tools, and the project's own version and description.

import { basename } from 'node:path';
import { parse, type TomlTable } from 'smol-toml';
import { attempt, jsonObjectIn } from '../../../../runtime/attempt.ts';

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
  if (name === 'Pipfile.lock') return readPipfileLock(text);
  if (/^(uv|poetry|pdm)\.lock$|^pylock\./.test(name)) return readTomlLock(text);
  const entries = selectEntries(name, text);
  // A requirement with a marker may not apply to this machine.
  const exact = entries.flatMap((entry) => (entry.includes(';') ? [] : [...entry.matchAll(EXACT)]));
  return toManifest(
    entries,
    exact.map(([, each = '', version = '']) => [each, version]),
  );
}

function selectEntries(name: string, text: string): readonly string[] {
  if (name === 'pyproject.toml' || name === 'Pipfile') return readTomlEntries(text);
  const lines = text
    .split(/\r?\n/)
    .map((line) => line.replace(/(^|\s)#.*/, '').trim())
    .filter((line) => line !== '');
  if (name === 'setup.cfg') return selectFromSetupConfig(lines);
  if (name === 'setup.py') return lines.map((line) => line.replaceAll(OWN_DESCRIPTION, '')).filter((line) => /\w/.test(line));
  return lines;
}

/** Matches an argument of `setup()`, or a constant, whose literal value only describes the project. */
const OWN_DESCRIPTION =
  /(?<!\w)(?:(?:__)?version(?:__)?|description|(?:author|maintainer)(?:_email)?|url|license|keywords)\s*=\s*(?:"[^"]*"|'[^']*')/g;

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
  const lock = jsonObjectIn(text);
  if (lock === undefined) return toManifest(text === '' ? [] : [text], []);
  const { _meta, ...groups } = lock;
  const packages = Object.values(groups).flatMap((group) =>
    Object.entries((group ?? {}) as Record<string, { readonly version?: unknown } | null>),
  );
  return toManifest(
    packages.map((each) => JSON.stringify(each)),
    packages.flatMap(([name, each]): Pin[] =>
      typeof each?.version === 'string' ? [[name, each.version.replace('==', '')]] : [],
    ),
  );
}

interface LockedPackage {
  readonly name: string;
  readonly version?: string;
  /** In uv.lock, these two keys mark the project itself. */
  readonly source?: { readonly editable?: string; readonly virtual?: string };
}

function readTomlLock(text: string): PythonManifest {
  const lock = attempt(() => parse(text));
  const packages: unknown = lock?.['package'] ?? lock?.['packages'];
  if (!Array.isArray(packages)) return toManifest(readTomlEntries(text), []);
  const entries: string[] = [];
  const pins: Pin[] = [];
  for (const locked of packages as LockedPackage[]) {
    const { name, version, source } = locked;
    if (source?.editable !== undefined || source?.virtual !== undefined) continue;
    entries.push(`${name} ${JSON.stringify(locked)}`);
    if (version !== undefined) pins.push([name, version]);
  }
  return toManifest(entries, pins);
}

/** Matches the keys that only describe the project, in the standard table and in Poetry's. */
const DESCRIBING_KEY =
  /^(project|tool\.poetry)\.(name|version|description|readme|license(-files)?|authors|maintainers|keywords|classifiers|urls|homepage|repository|documentation|(gui-)?scripts|entry-points)(\.|$)/;
/** A table below `tool` belongs to that tool alone (PEP 518), so it affects an install only if the tool installs. */
const OTHER_TOOL = /^tool\.(?!(uv|poetry|pdm|setuptools\.dynamic|hatch\.metadata|flit\.metadata)(\.|$))/;

/** Matches the tables whose keys are the names of packages. */
const PACKAGE_TABLE = /(dependencies|packages|sources|overrides)$/;

function readTomlEntries(text: string): string[] {
  const table = attempt(() => parse(text));
  // Any change of an invalid file counts, so that the installer reports the error.
  return table === undefined ? [text] : selectFromTable(table, '');
}

/**
 * Returns an entry for each item of a list, and for each other value. An entry begins with its package, if it has one. It ends
 * with its path, because a package that moves from an optional group to the required ones gets installed.
 */
function selectFromTable(table: TomlTable, tablePath: string): string[] {
  const entries: string[] = [];
  for (const [key, value] of Object.entries(table)) {
    const path = tablePath === '' ? key : `${tablePath}.${key}`;
    if (isTable(value) && !PACKAGE_TABLE.test(tablePath)) entries.push(...selectFromTable(value, path));
    else if (DESCRIBING_KEY.test(path) || OTHER_TOOL.test(path)) continue;
    else if (Array.isArray(value)) entries.push(...value.map((item) => `${JSON.stringify(item)} # ${path}`));
    else entries.push(`${key} = ${JSON.stringify(value)} # ${path}`);
  }
  return entries;
}

function isTable(value: unknown): value is TomlTable {
  return typeof value === 'object' && !Array.isArray(value) && !(value instanceof Date);
}

/** setuptools takes packages from the sections `options`, and their sources from `easy_install`. */
function selectFromSetupConfig(lines: readonly string[]): string[] {
  const entries: string[] = [];
  let section = '';
  for (const line of lines) {
    section = /^\[(.+)\]$/.exec(line)?.[1] ?? section;
    if (/^(options|easy_install)\b/.test(section)) entries.push(line.replace(/^\w+_requires?\s*=\s*(?=\w)/, ''));
  }
  return entries;
}
