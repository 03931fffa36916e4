// Describes what the commands and scenarios of a gate will run, before anything is installed.

import { dirname, join, relative } from 'node:path';
import { realPath } from '../../../runtime/real-path.ts';
import type { ValidScenario } from '../../scenario/valid-scenario.ts';
import { systemKind } from '../../systems/registry.ts';
import type { SystemPrograms } from '../../systems/system-kind.ts';
import { expandCommand } from './packages/expand-command.ts';

export interface MeasuredPrograms extends SystemPrograms {
  /** Undefined for a --command. */
  readonly scenario?: string;
}

export interface Measured {
  /** Globs of benchmark files. Only an empty list selects none. */
  readonly patterns?: readonly string[] | undefined;
  readonly commands?: readonly string[] | undefined;
  readonly scenarios?: readonly ValidScenario[] | undefined;
}

export function measuresOnlyScenarios({ patterns, commands = [] }: Measured): boolean {
  return patterns?.length === 0 && commands.length === 0;
}

/** Returns an entry for each command and scenario, with its scripts as HEAD has them. Folders are relative to the repository. */
export function listMeasuredPrograms(
  { commands = [], scenarios = [] }: Measured,
  { checkout, head }: { readonly checkout: string; readonly head: { readonly folder: string; readonly project: string } },
): MeasuredPrograms[] {
  const project = relative(head.folder, head.project);
  const ofCommands = commands.map((text): MeasuredPrograms => ({ commands: text, folders: [project], runsIn: 'host' }));
  const ofScenarios = scenarios.flatMap(({ name, system, basedOn, module = '.' }): MeasuredPrograms[] => {
    const programs = systemKind(system).describePrograms?.(system, dirname(basedOn ?? module));
    if (programs === undefined) return [];
    return [{ ...programs, scenario: name, folders: programs.folders.map((folder) => relative(checkout, realPath(folder))) }];
  });
  return [...ofCommands, ...ofScenarios].map((each) => {
    const folders = each.folders.map((folder) => join(head.folder, folder));
    return { ...each, commands: expandCommand(each.commands, folders), setup: each.setup && expandCommand(each.setup, folders) };
  });
}
