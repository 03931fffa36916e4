// Data folders that released nodes have left; see testdata/README.md.

import { globSync, mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { brotliCompressSync, brotliDecompressSync } from 'node:zlib';
import type { Command } from '../../store/command.ts';
import type { Answer } from './node-over-http.ts';

export const CLUSTER_ID = 'upgraded';

/** Every stored cluster has applied this write once. */
export const REPEATED_WRITE: Command = {
  clientId: 'patient',
  sequence: 1,
  oldestPending: 1,
  sql: "insert into notes values ('once') returning rowid",
  params: [],
};

/** What the release answered last. */
export interface Answers {
  readonly content: Record<string, Answer>;
  readonly repeatedWrite: Answer;
}

const pathOf = (name: string) => join(import.meta.dirname, '../testdata', `${name}.json.br`);

/** Returns all files below a folder in base64, by their relative paths. */
export function filesOf(folder: string): Record<string, string> {
  const paths = globSync('**', { cwd: folder }).filter((path) => statSync(join(folder, path)).isFile());
  return Object.fromEntries(paths.toSorted().map((path) => [path, readFileSync(join(folder, path), 'base64')]));
}

export function packFolder(name: string, folder: string, answers: Answers): void {
  writeFileSync(pathOf(name), brotliCompressSync(JSON.stringify({ files: filesOf(folder), ...answers })));
}

export function unpackFolder(name: string, folder: string): Answers {
  const packed = brotliDecompressSync(readFileSync(pathOf(name))).toString();
  const { files, ...answers } = JSON.parse(packed) as Answers & { files: Record<string, string> };
  for (const [path, content] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), content, 'base64');
  }
  return answers;
}
