// Lays out code blocks as a project with a folder for each page, and compiles and loads them there.

import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { Project } from 'typescript/sync';
import { type Block, isModule, isSavedFile } from './pages.ts';

export function blockPath(project: string, { file, name, place }: Block): string {
  return join(project, file, name ?? `line-${place.split(':')[1]}.ts`);
}

/** Writes the modules, and the other files that their pages tell the reader to save. */
export function writeBlocks(project: string, blocks: readonly Block[]): void {
  for (const block of blocks.filter((each) => isModule(each) || isSavedFile(each))) {
    const path = blockPath(project, block);
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, block.text);
  }
}

export function findCompileErrors({ program }: Project, path: string): string[] {
  return [...program.getSyntacticDiagnostics(path), ...program.getSemanticDiagnostics(path)].map(({ text }) => text);
}

/** Runs `work` in a folder, as the reader of its page would. */
export async function inFolder<T>(folder: string, work: () => Promise<T>): Promise<T> {
  const before = process.cwd();
  process.chdir(folder);
  try {
    return await work();
  } finally {
    process.chdir(before);
  }
}
