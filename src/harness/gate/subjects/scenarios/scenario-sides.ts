// Chooses the system that a scenario starts on each side: the service as defined in BASE, and as defined in HEAD.

import { existsSync, statSync } from 'node:fs';
import { dirname, join, relative, resolve } from 'node:path';
import { realPath } from '../../../../runtime/real-path.ts';
import { systemIn } from '../../../scenario/discover.ts';
import type { ValidScenario } from '../../../scenario/valid-scenario.ts';
import type { ValidComposeFile } from '../../../systems/compose/options.ts';
import { factsOf, resolved } from '../../../systems/registry.ts';
import type { SystemData } from '../../../systems/system-kind.ts';
import type { Side } from '../benchmarks/paired-round.ts';
import { BenchmarkProcessError } from '../benchmarks/benchmark-process.ts';
import type { Tree, Trees } from '../../trees/trees.ts';

export interface ScenarioSide {
  readonly system: SystemData;
  /** Path of the module that defines the system. Default: the scenario's module. */
  readonly systemFile?: string | undefined;
  /** Folder against which the system's relative paths are resolved. */
  readonly systemFolder?: string | undefined;
  /** Path of the bin/windtunnel.js that starts the nodes of the reference cluster. */
  readonly program?: string | undefined;
}

/**
 * Returns the system to start for BASE and for HEAD. Both use the checkout's load, faults and thresholds; only the system comes
 * from each commit. If BASE lacks the scenario, BASE starts the system that the checkout defines.
 * @throws BenchmarkProcessError when the system does not come from the commits, so that both sides would be the same; ScenarioError when a
 * commit's scenario is invalid
 */
export async function sidesOf(scenario: ValidScenario, trees: Trees): Promise<Readonly<Record<Side, ScenarioSide>>> {
  const { comesFrom, name, isLaunched } = factsOf(scenario.system);
  const program = (tree: Tree) => join(tree.folder, 'bin', 'windtunnel.js');
  if (comesFrom === 'windtunnel' && existsSync(program(trees.head)))
    return {
      base: { system: scenario.system, program: program(trees.base) },
      head: { system: scenario.system, program: program(trees.head) },
    };
  const module = scenario.basedOn ?? scenario.module;
  if (scenario.script !== undefined && !isLaunched)
    throw new BenchmarkProcessError(
      `the k6 script ${scenario.name} cannot be gated by itself, because it starts no system. Name a compose file too, or gate a scenario that has a system such as processes({...}) and loads: k6Script('./load.js'); see docs/guides/coming-from-k6.md`,
    );
  if (comesFrom !== 'folder' || module === undefined)
    throw new BenchmarkProcessError(
      `the scenario ${scenario.name} cannot be gated: its system (${name}) is the same for both commits; processes({...}) and compose(FILE, ...) start what each commit has`,
    );
  const path = relative(trees.checkout, module);
  if (path.startsWith('..') && scenario.system.kind === 'compose-file') {
    const inTree = (side: Side) => moveProject(scenario.system as ValidComposeFile, dirname(module), trees, side);
    return { base: inTree('base'), head: inTree('head') };
  }
  if (path.startsWith('..'))
    throw new BenchmarkProcessError(`the scenario ${scenario.name} cannot be gated: ${module} is outside the repository`);
  const side = async (tree: Tree): Promise<ScenarioSide> => {
    const file = join(tree.folder, path);
    const own = existsSync(file) ? { system: await systemIn(file), systemFile: file } : { system: scenario.system };
    return { ...own, systemFolder: dirname(file) };
  };
  return { base: await side(trees.base), head: await side(trees.head) };
}

/**
 * Returns a side's own version of compose files that a scenario outside the repository names, as a generated scenario does.
 * @param folder the folder of the scenario
 */
function moveProject(system: ValidComposeFile, folder: string, trees: Trees, side: Side): ScenarioSide {
  const systemFolder = trees[side].folder;
  const files = [system.file].flat().map((file) => {
    const path = relative(trees.checkout, realPath(resolve(folder, file))) || '.';
    if (path.startsWith('..'))
      throw new BenchmarkProcessError(`${resolve(folder, file)} cannot be gated: it is outside the repository`);
    if (!existsSync(join(systemFolder, path)))
      throw new BenchmarkProcessError(
        `${side.toUpperCase()} has no ${path}. Each side starts its own compose file, so choose a commit that has it`,
      );
    return path;
  });
  const [first = '.'] = files;
  const dotEnv = join(statSync(join(systemFolder, first)).isDirectory() ? first : dirname(first), '.env');
  // Most projects do not commit their .env.
  const usualEnvFile = [systemFolder, trees.checkout].map((tree) => join(tree, dotEnv)).find(existsSync);
  const envFile = system.envFile === undefined ? usualEnvFile : resolve(folder, system.envFile);
  const moved = { ...system, file: files, ...(envFile !== undefined && { envFile }) };
  return { system: resolved(moved, side.toUpperCase(), { folder: systemFolder }), systemFolder };
}
