// Chooses the system that a scenario starts on each side: the service as defined in BASE, and as defined in HEAD.

import { existsSync } from 'node:fs';
import { cp } from 'node:fs/promises';
import { dirname, join, relative } from 'node:path';
import { systemClock } from '../../../../runtime/clock.ts';
import { realPath } from '../../../../runtime/real-path.ts';
import { git } from '../../../result/environment.ts';
import { systemIn } from '../../../scenario/discover.ts';
import type { ValidScenario } from '../../../scenario/valid-scenario.ts';
import { factsOf, resolved, systemKind } from '../../../systems/registry.ts';
import type { SystemData } from '../../../systems/system-kind.ts';
import type { Side } from '../benchmarks/paired-round.ts';
import { BenchmarkProcessError } from '../benchmarks/benchmark-process.ts';
import type { Tree, Trees } from '../../trees/trees.ts';
import { tryModule } from '../../trees/try-module.ts';

export interface ScenarioSide {
  readonly system: SystemData;
  /** Path of the module that defines the system. Default: the scenario's module. */
  readonly systemFile?: string | undefined;
  /** Folder against which the system's relative paths are resolved. */
  readonly systemFolder?: string | undefined;
  /** Path of the bin/windtunnel.js that starts the nodes of the reference cluster. The load uses the client beside it. */
  readonly program?: string | undefined;
}

/**
 * Returns the system to start for BASE and for HEAD.
 * If BASE lacks the scenario, BASE starts the system that the checkout defines.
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
      `the gate cannot run the k6 script ${scenario.name} by itself, because it starts no system. Name a compose file too, or gate a scenario that has a system such as processes({...}) and loads: k6Script('./load.js'); see docs/guides/coming-from-k6.md`,
    );
  if (comesFrom !== 'folder' || module === undefined)
    throw new BenchmarkProcessError(
      `the gate cannot run the scenario ${scenario.name}: its system (${name}) is the same for both commits. Name a compose file, or use processes({...}), so that each commit starts its own code`,
    );
  if (systemKind(scenario.system).relocate !== undefined) await copyIgnoredEnvFiles(trees);
  const path = relative(trees.checkout, module);
  if (path.startsWith('..'))
    return { head: relocateSystem(scenario, module, trees, 'head'), base: relocateSystem(scenario, module, trees, 'base') };
  const side = async (which: Side): Promise<ScenarioSide> => {
    const file = join(trees[which].folder, path);
    if (existsSync(file)) await tryModule(file, which, trees);
    const own = existsSync(file) ? { system: await systemIn(file), systemFile: file } : { system: scenario.system };
    return { ...own, systemFolder: dirname(file) };
  };
  return { base: await side('base'), head: await side('head') };
}

/** Most compose projects need an `env_file` that git ignores. Both sides get the checkout's, unless --prepare has made one. */
async function copyIgnoredEnvFiles({ checkout, base, head }: Trees): Promise<void> {
  const ignored = await git(
    checkout,
    systemClock,
    'ls-files',
    '-z',
    '--others',
    '--ignored',
    '--exclude-standard',
    '--directory',
  );
  for (const file of ignored?.split('\0').filter((path) => /\.env(\.[^/]+)?$/.test(path)) ?? [])
    for (const { folder } of [base, head]) await cp(join(checkout, file), join(folder, file), { force: false });
}

/** Returns a side's own version of the system of a scenario outside the repository, such as a generated one. */
function relocateSystem({ name, system }: ValidScenario, module: string, trees: Trees, side: Side): ScenarioSide {
  const systemFolder = trees[side].folder;
  const refuse = (reason: string) => new BenchmarkProcessError(`the gate cannot run the scenario ${name}: ${reason}`);
  const moved = systemKind(system).relocate?.(system, dirname(module), (original) => {
    const path = relative(trees.checkout, realPath(original));
    if (path.startsWith('..')) throw refuse(`${original} is outside the repository. Move it inside, and commit it`);
    if (!existsSync(join(systemFolder, path)))
      throw refuse(
        `each side starts its own ${path}, and ${side.toUpperCase()} has none${side === 'head' ? '. Commit that file' : '.'}`,
      );
    return join(systemFolder, path);
  });
  if (moved === undefined) throw refuse(`${module} is outside the repository. Move it inside, and commit it`);
  return { system: resolved(moved, side.toUpperCase(), { folder: systemFolder }), systemFolder };
}
