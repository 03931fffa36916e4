// Lists the mutants of source files, and draws a seeded sample of them.

import { hash } from 'node:crypto';
import { readFileSync } from 'node:fs';

/** Lines and columns count from 0, except in Stryker's report, where they count from 1. */
export interface Position {
  readonly line: number;
  readonly column: number;
}

export interface Mutant {
  readonly fileName: string;
  readonly location: { readonly start: Position; readonly end: Position };
  readonly mutatorName: string;
  readonly replacement: string;
}

interface InstrumenterModule {
  readonly Instrumenter: new (logger: object) => {
    instrument(files: readonly object[], options: object): Promise<{ mutants: Mutant[] }>;
  };
}

/** Most strings are the wording of messages, which decides nothing. */
export const EXCLUDED_MUTATORS: readonly string[] = ['StringLiteral'];

/** The path is a variable, so that the type check passes without Stryker. */
const INSTRUMENTER = './.stryker/node_modules/@stryker-mutator/instrumenter/dist/src/index.js';

export async function listMutants(paths: readonly string[]): Promise<Mutant[]> {
  const { Instrumenter } = (await import(INSTRUMENTER)) as InstrumenterModule;
  const silent = { debug: (): void => undefined, info: (): void => undefined, isDebugEnabled: (): boolean => false };
  const files = paths.map((name) => ({ name, content: readFileSync(name, 'utf8'), mutate: true }));
  const { mutants } = await new Instrumenter(silent).instrument(files, { plugins: null, excludedMutations: [], ignorers: [] });
  return mutants.filter(({ mutatorName }) => !EXCLUDED_MUTATORS.includes(mutatorName));
}

/** Formats the place of a mutant as an entry of Stryker's option `mutate`. */
export function formatRange({ fileName, location: { start, end } }: Mutant): string {
  return `${fileName}:${start.line + 1}:${start.column}-${end.line + 1}:${end.column}`;
}

export function mutantKey(mutant: Mutant): string {
  return `${formatRange(mutant)} ${mutant.replacement}`;
}

/**
 * Draws the `size` mutants with the lowest hashes. So a larger sample contains a smaller one, and a
 * change to one file keeps most of the sample in the other files.
 */
export function drawSample(mutants: readonly Mutant[], size: number, seed: number): Mutant[] {
  return mutants
    .map((mutant) => ({ mutant, rank: hash('sha256', `${seed} ${mutantKey(mutant)}`) }))
    .sort((a, b) => (a.rank < b.rank ? -1 : 1))
    .slice(0, size)
    .map(({ mutant }) => mutant);
}
