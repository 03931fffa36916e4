// Finds the histories in a folder: Jepsen's store/, one of its tests, or the results of our runs.

import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';

/**
 * Jepsen's names for a history file. Jepsen writes the same history in several forms. Only the first file that is found is read.
 */
const JEPSEN = ['history.edn', 'history.edn.gz', 'history.json', 'history.jsonl', 'history.txt', 'history.txt.gz'];
const OURS = /^history-.+\.jsonl(\.gz)?$/;
const ANY = /\.(edn|jsonl?)(\.gz)?$/;
/** Name of the folder in which Jepsen repeats the history of each key. */
const BY_KEY = 'independent';

/**
 * Returns the path itself if it is not a folder, or else all histories in and below a folder, sorted. If no file has a name that
 * Jepsen or Windtunnel uses for histories, every EDN and JSON file in the folder counts. Links, such as Jepsen's `latest`, are
 * not followed.
 * @throws Node's error when a folder cannot be read
 */
export function findHistories(path: string): string[] {
  if (statSync(path, { throwIfNoEntry: false })?.isDirectory() !== true) return [path];
  const known = historiesIn(path);
  if (known.length > 0) return known;
  const files = readdirSync(path, { withFileTypes: true }).filter((entry) => entry.isFile() && ANY.test(entry.name));
  return files.map(({ name }) => join(path, name)).sort();
}

function historiesIn(path: string): string[] {
  const entries = readdirSync(path, { withFileTypes: true }).toSorted((a, b) => (a.name < b.name ? -1 : 1));
  const names = new Set(entries.filter((entry) => entry.isFile()).map(({ name }) => name));
  const jepsen = JEPSEN.find((name) => names.has(name));
  const here = [...(jepsen === undefined ? [] : [jepsen]), ...[...names].filter((name) => OURS.test(name))];
  const folders = entries.filter((entry) => entry.isDirectory() && (jepsen === undefined || entry.name !== BY_KEY));
  const below = folders.flatMap(({ name }) => historiesIn(join(path, name)));
  return [...here.map((name) => join(path, name)), ...below];
}
