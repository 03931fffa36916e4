// Loads a scenario with the load that BASE has committed. A pull request that changes an API changes its load too.

import { existsSync, readFileSync } from 'node:fs';
import { join, relative, resolve, sep } from 'node:path';
import { attempt } from '../../../../../runtime/attempt.ts';
import { isWithin, realPath } from '../../../../../runtime/real-path.ts';
import type { Inputs } from '../../../../inputs/inputs.ts';
import { loadInputs } from '../../../../inputs/load-inputs.ts';
import { listLoadFiles } from '../../../../load/generators/agents/agent-files.ts';
import { ScenarioError } from '../../../../options/options.ts';
import { filesOfScript, loadScenarioFile } from '../../../../scenario/discover.ts';
import type { ValidScenario } from '../../../../scenario/valid-scenario.ts';
import { userImports } from '../../../../systems/packaging/user-imports.ts';
import type { Trees } from '../../../trees/trees.ts';
import { tryModule } from '../../../trees/try-module.ts';

/** See `GateOptions.findLoadOfBase`. @param inputs the arguments from which `scenario` was loaded */
export async function findLoadOfBase(
  inputs: Inputs,
  scenario: ValidScenario,
  trees: Trees,
  cleanup: AsyncDisposableStack,
): Promise<ValidScenario | undefined> {
  const traffic = inputs.kind === 'described' ? inputs.traffic : undefined;
  if (traffic?.kind === 'url' || traffic?.kind === 'openapi' || traffic?.kind === 'tests') return undefined;
  const main = traffic?.path ?? scenario.module;
  const path = main && findInBase(main, trees);
  if (main === undefined || path === undefined) return undefined;
  if (!existsSync(path)) {
    const file = relative(trees.base.folder, path);
    if (existsSync(join(trees.head.folder, file))) throw new ScenarioError([`BASE has no ${file}.`]);
    return undefined;
  }
  const modules = traffic === undefined ? userImports([realPath(main)]).modules : [];
  const files = [main, ...modules, ...(await filesOfScript(scenario)), ...(await listLoadFiles(scenario))];
  if (!files.some((file) => differsInBase(file, trees))) return undefined;
  if (inputs.kind === 'scenarios' || traffic === undefined) {
    await tryModule(path, 'base', trees);
    return loadScenarioFile(path, `${scenario.name} of BASE`);
  }
  return cleanup.use(await loadInputs({ ...inputs, tests: undefined, traffic: { ...traffic, path } }, { say() {} })).scenarios[0];
}

function findInBase(file: string, { checkout, base }: Trees): string | undefined {
  const real = realPath(resolve(file));
  const isOwn = isWithin(checkout, real) && !relative(checkout, real).split(sep).includes('node_modules');
  return isOwn ? join(base.folder, relative(checkout, real)) : undefined;
}

/** A file that BASE lacks is either ignored by git, or named by another file that differs. */
function differsInBase(file: string, trees: Trees): boolean {
  const copy = findInBase(file, trees);
  return copy !== undefined && attempt(() => readFileSync(file).equals(readFileSync(copy))) === false;
}
