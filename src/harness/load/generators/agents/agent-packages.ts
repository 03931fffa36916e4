// Makes the npm packages that a scenario imports available on an agent, and reports the ones that the agent lacks.

import { existsSync } from 'node:fs';
import { mkdir, symlink } from 'node:fs/promises';
import { dirname, relative } from 'node:path';
import { findVersion, hasStore } from '../../../systems/packaging/package-store.ts';
import { GeneratorError } from '../generator.ts';
import type { PackageReport, ShippedPackage } from './agent-protocol.ts';

/** Matches a generator's failure for a missing package, and captures the names of the generator and the package. */
const NOT_FOUND = /^(.+?) failed: .*Cannot find (?:package|module) '((?:@[^/']+\/)?[^./'][^/']*)/;

/**
 * Links each package where the scenario's modules look for it. Runs on the agent.
 * @param inFolder returns the absolute path of a shipped file
 */
export async function linkPackages(
  packages: readonly ShippedPackage[],
  inFolder: (path: string) => string,
): Promise<PackageReport> {
  const differences: PackageReport['differences'][number][] = [];
  for (const wanted of packages) {
    const found = findVersion(wanted.name, wanted.version, process.cwd());
    const isSame = found?.version === wanted.version;
    // Prefer the agent's own copy of a workspace package, because that copy also has the files that the package reads.
    const target = wanted.shippedTo === undefined || (isSame && found.isLinked) ? found?.folder : inFolder(wanted.shippedTo);
    if (!isSame && wanted.shippedTo === undefined) differences.push({ wanted, version: found?.version });
    const link = inFolder(wanted.path);
    if (target === undefined || existsSync(link)) continue;
    await mkdir(dirname(link), { recursive: true });
    await symlink(target, link, 'junction');
  }
  return { isImage: hasStore(process.cwd()), differences };
}

export interface AgentReport extends PackageReport {
  readonly agent: string;
}

/**
 * Returns notes on the packages that differ.
 * @param scenario path of its module, for the advice
 * @throws GeneratorError if an agent lacks a package. A package that is only imported dynamically may never be needed, so its
 * absence causes only a note. In a container image its absence is an error too, because an image should have all packages.
 */
export function judgePackages(reports: readonly AgentReport[], scenario: string | undefined): string[] {
  const [problems, notes] = [new Map<string, string[]>(), new Map<string, string[]>()];
  const add = (to: typeof notes, text: string, agent: string) => to.set(text, [...(to.get(text) ?? []), agent]);
  for (const { agent, isImage, differences } of reports) {
    const missing = differences.filter(({ version }) => version === undefined).map(({ wanted }) => wanted);
    const names = [...new Set(missing.map(({ name }) => name))];
    const versions = [...new Set(missing.map(({ name, version }) => `${name}@${version}`))];
    const advice = isImage ? rebuild(scenario) : `run npm install ${versions.join(' ')} in the agent's working directory`;
    const lack = `no ${names.length > 1 ? 'packages' : 'package'} ${names.join(', ')}, which the scenario imports: ${advice}`;
    if (missing.length > 0) add(isImage || missing.some(({ isEager }) => isEager) ? problems : notes, lack, agent);
    for (const { wanted, version } of differences.filter((each) => each.version !== undefined))
      add(notes, `version ${version} of the package ${wanted.name}, but this machine has ${wanted.version}`, agent);
  }
  if (problems.size > 0) throw new GeneratorError(sentences(problems).join('; '));
  return sentences(notes);
}

/**
 * Adds advice to a generator's error about a missing package. Such an error occurs if the import was not detected when the
 * scenario's files were collected.
 */
export function withPackageAdvice(error: unknown, scenario: string | undefined): unknown {
  if (!(error instanceof GeneratorError)) return error;
  const [, generator, name] = NOT_FOUND.exec(error.message) ?? [];
  if (name === undefined) return error;
  const advice = `install it in the agent's working directory, or ${rebuild(scenario)} --package ${name}`;
  return new GeneratorError(`${generator} finds no package ${name}: ${advice}`, { cause: error });
}

function rebuild(scenario = 'SCENARIO'): string {
  const path = relative('.', scenario);
  const word = /^[\w./-]+$/.test(path) ? path : `'${path.replaceAll("'", "'\\''")}'`;
  return `build the agents' image with npx --no-install windtunnel image ${word}`;
}

/**
 * Turns each text into a sentence that also names the agents to which the text applies.
 * @param texts the names of the agents, by text
 */
function sentences(texts: ReadonlyMap<string, readonly string[]>): string[] {
  return [...texts].map(([text, [first, ...others]]) => {
    return `the agent ${first} ${others.length === 0 ? 'has' : `and ${others.length} more have`} ${text}`;
  });
}
