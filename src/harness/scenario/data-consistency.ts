// Checks the data of loads against the rest of the scenario.

import { resolve } from 'node:path';
import { executorOf } from '../workloads/executors/registry.ts';
import { readLoadFiles, rowProblems } from '../workloads/users/load-files.ts';
import { ScenarioError } from '../options/options.ts';
import { folderOf, hasFunctions, isChecked, type ScenarioData, type ValidLoad } from './valid-scenario.ts';

export function dataProblems({ loads, module, basedOn }: ScenarioData): string[] {
  const usedOnce = new Map<string, string>();
  return Object.entries(loads).flatMap(([name, { workload, inputs }]) => {
    if (inputs === undefined) return [];
    if (!hasFunctions(workload) || isChecked(workload))
      return [
        `loads.${name} has ${inputs.data ? 'data' : 'files'}, but its workload has no function that gets them, such as run or request. Use a workload with such a function, or remove that option`,
      ];
    return Object.entries(inputs.data ?? {}).flatMap(([key, { file, order }]) => {
      if (order !== 'once') return [];
      const [path, option] = [resolve(folderOf(basedOn ?? module), file), `loads.${name}.data.${key}`];
      const other = usedOnce.get(path);
      usedOnce.set(path, option);
      if (other === undefined) return [];
      return [`${option} and ${other} would both use each row of ${file}: split the file, or make one load with a mix`];
    });
  });
}

/** Reads the files before anything starts. @throws ScenarioError */
export async function checkLoadFiles(name: string, load: ValidLoad, module: string | undefined): Promise<void> {
  const { tables } = readLoadFiles(name, load.inputs ?? {}, folderOf(module));
  const executor = executorOf(load);
  const problems = rowProblems(name, tables, executor.demand(load).users, executor.iterations?.(load));
  if (problems.length > 0) throw new ScenarioError(problems);
}
