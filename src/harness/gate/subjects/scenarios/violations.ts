// Keeps the violations of a scenario's runs. One that BASE has too is no work of the change, so the comparison goes on.

import { readFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { nameOfCheck } from '../../../result/evidence.ts';
import type { CheckResult } from '../../../result/parts/judgements.ts';
import type { ScenarioResult } from '../../../result/schema.ts';
import { type Side, SIDES } from '../benchmarks/paired-round.ts';

export function listViolations({ checks }: Pick<ScenarioResult, 'checks'>): CheckResult[] {
  return checks.filter(({ verdict }) => verdict === 'violated');
}

/** Describes the first violation of HEAD whose check BASE has not violated with the same symptoms. */
export function findNewViolation(ofHead: readonly CheckResult[], ofBase: readonly CheckResult[]): string | undefined {
  const isNew = (check: CheckResult): boolean => {
    const alike = ofBase.filter((each) => nameOfCheck(each) === nameOfCheck(check));
    const known = new Set(alike.flatMap(({ symptoms = [] }) => symptoms));
    return alike.length === 0 || (check.symptoms ?? []).some((each) => !known.has(each));
  };
  const wrong = ofHead.find(isNew);
  return wrong && `HEAD gave wrong responses: ${nameOfCheck(wrong)} is violated`;
}

export class Violations {
  readonly found: Readonly<Record<Side, CheckResult[]>> = { base: [], head: [] };
  readonly #scenario: string;
  readonly #files: Map<string, string | Uint8Array> | undefined;
  /** The folder with the first history that has violated a check, by side and name of that check. */
  readonly #folders: Readonly<Record<Side, Map<string, string>>> = { base: new Map(), head: new Map() };

  /** @param files gets the files for the folder of gate.json */
  constructor(scenario: string, files: Map<string, string | Uint8Array> | undefined) {
    this.#scenario = scenario;
    this.#files = files;
  }

  add(side: Side, result: ScenarioResult): void {
    this.found[side].push(...listViolations(result).filter((each) => !this.found[side].includes(each)));
  }

  /** Like `add`, and keeps the histories and explanations of each check's first violation. @param folder that of the run */
  async keep(side: Side, result: ScenarioResult, folder: string): Promise<void> {
    this.add(side, result);
    const folders = this.#folders[side];
    const first = listViolations(result).filter((each) => !folders.has(nameOfCheck(each)));
    if (first.length === 0 || this.#files === undefined) return;
    const kept = `${this.#scenario}-${side}-violation${folders.size === 0 ? '' : `-${folders.size + 1}`}`;
    for (const file of [...result.historyFiles, ...first.flatMap(({ explanationFile }) => explanationFile ?? [])]) {
      // A full disk may have lost the file. The violation counts all the same.
      const content = await readFile(join(folder, file)).catch(() => undefined);
      if (content === undefined) continue;
      this.#files.set(join(kept, basename(file)), content);
      for (const check of first) folders.set(nameOfCheck(check), kept);
    }
  }

  /** Returns a sentence for each check that a side has violated. */
  get notes(): string[] {
    return SIDES.flatMap((side) =>
      [...new Set(this.found[side].map(nameOfCheck))].flatMap((name) => {
        const folder = this.#folders[side].get(name);
        const where = folder === undefined ? '' : ` The history is in ${folder}, beside gate.json.`;
        if (side === 'base')
          return `BASE gave wrong responses: ${name} is violated. The change is not the cause, so the comparison went on.${where}`;
        return where === '' ? [] : `HEAD has violated ${name}.${where}`;
      }),
    );
  }
}
