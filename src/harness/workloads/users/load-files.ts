// Reads the files that a load names in `data` and `files`.

import { closeSync, openSync, readFileSync, readSync, type Stats, statSync } from 'node:fs';
import { basename, extname, resolve } from 'node:path';
import { getEnvironmentData, setEnvironmentData } from 'node:worker_threads';
import { errorMessage } from '../../../runtime/error-message.ts';
import { formatCount, plural } from '../../../runtime/numbers.ts';
import { ScenarioError } from '../../options/options.ts';
import { sharedBytes } from './file-text.ts';
import type { RowOptions, ValidDataFile, ValidLoadFiles } from './options.ts';
import { type FileContent, type IndexedFile, openRows, readContent, type Rows } from './rows.ts';

/** Limit for one file, because a run sends it to every agent in one message. */
const MAX_BYTES = 48 * 2 ** 20;

/** Content types by file extension, because servers validate an upload by its type. */
const TYPES: Readonly<Record<string, string>> = {
  '.csv': 'text/csv',
  '.gif': 'image/gif',
  '.html': 'text/html',
  '.jpeg': 'image/jpeg',
  '.jpg': 'image/jpeg',
  '.json': 'application/json',
  '.mp3': 'audio/mpeg',
  '.mp4': 'video/mp4',
  '.pdf': 'application/pdf',
  '.png': 'image/png',
  '.svg': 'image/svg+xml',
  '.txt': 'text/plain',
  '.wav': 'audio/wav',
  '.webp': 'image/webp',
  '.xml': 'application/xml',
  '.zip': 'application/zip',
};

export interface Table extends Pick<ValidDataFile, 'file' | 'order' | 'per'> {
  readonly name: string;
  /** The rows of the file. There is at least one. */
  readonly rows: Rows;
}

export interface LoadFiles {
  readonly tables: readonly Table[];
  readonly files: Readonly<Record<string, File>>;
}

interface KnownFile {
  readonly path: string;
  /** A value that changes when the file does. */
  readonly version: string;
  readonly content: IndexedFile;
}

const INHERITED = 'windtunnel.data-files';
/** Files that this thread or its parent has indexed, by path and options. Their memory is shared. */
export const knownDataFiles =
  (getEnvironmentData(INHERITED) as Map<string, KnownFile> | undefined) ?? new Map<string, KnownFile>();
setEnvironmentData(INHERITED, knownDataFiles);

/**
 * Reads a load's files. Threads that start later share the memory of its CSV and JSON Lines files.
 * @param folder of the scenario
 * @throws ScenarioError
 */
export function readLoadFiles(load: string, { data = {}, files = {} }: ValidLoadFiles, folder: string): LoadFiles {
  const read = <T>(option: string, file: string, convert: (path: string, found: Stats) => T): T => {
    const path = resolve(folder, file);
    try {
      return convert(path, checkFile(path));
    } catch (error) {
      throw new ScenarioError([`loads.${load}.${option}: ${file}: ${errorMessage(error)}`], { cause: error });
    }
  };
  const tables = Object.entries(data).map(([name, { order, per, ...options }]): Table => {
    const { file } = options;
    const content = read(`data.${name}`, file, (path, found) => readDataFile(path, found, options));
    return { name, file, order, per, rows: openRows(content, file) };
  });
  const uploads = Object.entries(files).map(([name, file]) => {
    const type = TYPES[extname(file).toLowerCase()] ?? '';
    return [name, read(`files.${name}`, file, (path) => new File([readFileSync(path)], basename(file), { type }))] as const;
  });
  return { tables, files: Object.freeze(Object.fromEntries(uploads)) };
}

function checkFile(path: string): Stats {
  const found = statSync(path, { throwIfNoEntry: false });
  if (found === undefined) throw new Error(`there is no file ${path}; paths start from the folder of the scenario`);
  if (!found.isFile()) throw new Error('the path is not a regular file: name a file, not a folder or a pipe');
  if (found.size > MAX_BYTES)
    throw new Error(
      `the file has ${Math.ceil(found.size / 2 ** 20)} MiB; the limit is ${MAX_BYTES / 2 ** 20} MiB. Use a smaller file`,
    );
  return found;
}

function readDataFile(path: string, { size, ino, ctimeMs }: Stats, options: RowOptions): FileContent {
  const [key, version] = [JSON.stringify({ ...options, file: path }), `${size} ${ino} ${ctimeMs}`];
  const known = knownDataFiles.get(key);
  if (known?.version === version) return known.content;
  knownDataFiles.delete(key);
  const content = readContent(readShared(path, size), options);
  if (!('list' in content)) knownDataFiles.set(key, { path, version, content });
  return content;
}

function readShared(path: string, size: number): Buffer {
  const bytes = sharedBytes(size);
  const file = openSync(path, 'r');
  try {
    let length = 0;
    for (let read = 1; read > 0 && length < size; length += read) read = readSync(file, bytes, length, size - length, length);
    return bytes.subarray(0, length);
  } finally {
    closeSync(file);
  }
}

/** Number of iterations for which there are rows, or undefined if they never run out. */
export function iterationsWithRows(tables: readonly Table[]): number | undefined {
  const counts = tables.flatMap(({ order, per, rows }) => (order === 'once' && per === 'iteration' ? [rows.length] : []));
  return counts.length === 0 ? undefined : Math.min(...counts);
}

/**
 * Returns a message for each data file that has too few rows.
 * @param iterations number of iterations that the load must complete, if any
 */
export function rowProblems(load: string, tables: readonly Table[], users: number, iterations: number | undefined): string[] {
  return tables.flatMap(({ name, file, order, per, rows }) => {
    const needed = per === 'user' ? users : (iterations ?? 0);
    if (order !== 'once' || rows.length >= needed) return [];
    return [
      `loads.${load}.data.${name}: ${file} has ${plural(rows.length, 'row')}, but the load has ${formatCount(needed)} ${per}s that need one each: add rows, or write order: 'in-turn' to use them again`,
    ];
  });
}
