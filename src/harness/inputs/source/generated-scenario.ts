// Saves and loads the scenario of a system and a load that the command line names.

import { writeFile } from 'node:fs/promises';
import { shownUrl } from '../../../runtime/hidden-values.ts';
import { ScenarioError } from '../../options/options.ts';
import { loadScenarioFile } from '../../scenario/discover.ts';
import type { ValidScenario } from '../../scenario/valid-scenario.ts';
import { adviseScenario, hasComposeFile, isFolder } from '../compose/compose-files.ts';
import type { ComposeInput } from '../inputs.ts';
import { type ResolvedInputs, writeInputSource } from './input-source.ts';
import { provideValues } from './request-variables.ts';

/** The flags for the options of `compose()` that messages name. */
const FLAGS: Readonly<Record<string, string>> = {
  app: '--app',
  requestsTo: '--service',
  profiles: '--profile',
  setup: '--setup',
  without: '--without',
};

/** Replaces the options of `compose()` in a message with their flags, for a user who wrote no scenario. */
export function nameFlags(message: string): string {
  return message.replaceAll(/`(\w+)`|\bsystem(?:\.|: )(\w+)(?=:)/g, (whole, quoted?: string, path?: string) => {
    const option = quoted ?? path ?? '';
    return Object.hasOwn(FLAGS, option) ? String(FLAGS[option]) : whole;
  });
}

function adviseOnProject({ files, app }: ComposeInput): string {
  const bareFolder = files.find((path) => isFolder(path) && !hasComposeFile(path));
  if (app === undefined || bareFolder === undefined) return adviseScenario(files);
  return `To run the application without a compose file, leave out '${bareFolder}'`;
}

/** @param file a path that this process has not imported yet @throws ScenarioError */
export async function loadGeneratedScenario(inputs: ResolvedInputs, file: string): Promise<ValidScenario> {
  const { system } = inputs;
  const { source, values, variables } = writeInputSource(inputs, file);
  Object.assign(process.env, provideValues(values));
  await writeFile(file, source);
  try {
    return await loadScenarioFile(
      file,
      system.kind === 'compose' ? system.files.join(' ') || 'the command line' : shownUrl(system.baseUrl),
    );
  } catch (error) {
    if (!(error instanceof ScenarioError)) throw error;
    const missing = variables.filter((name) => !process.env[name]);
    const loginAdvice = inputs.traffic.kind === 'openapi' ? inputs.traffic.flow.loginAdvice : '';
    if (missing.length > 0)
      throw new ScenarioError([
        `the load needs ${missing.join(' and ')}: use the environment, -e NAME=VALUE or --env-file${loginAdvice}`,
      ]);
    const problems = error.problems.map(nameFlags);
    const namesFlag = problems.join() !== error.problems.join();
    const advice = system.kind === 'compose' && !namesFlag ? [adviseOnProject(system)] : [];
    throw new ScenarioError([...problems, ...advice], { cause: error });
  }
}
