// `windtunnel image`: builds the container image of this Windtunnel, with the packages of scenarios.

import { existsSync } from 'node:fs';
import { createProgress } from '../../harness/report/text/progress.ts';
import { buildImage } from '../../harness/systems/packaging/build-image.ts';
import { commandBuilder, engineBuilder, type ImageBuilder } from '../../harness/systems/packaging/image-builder.ts';
import type { WantedPackage } from '../../harness/systems/packaging/image-content.ts';
import { findPackage, PackagingError, packageNameOf } from '../../harness/systems/packaging/installed-packages.ts';
import { userImports } from '../../harness/systems/packaging/user-imports.ts';
import { loadScenarios } from '../../harness/scenario/discover.ts';
import { errorMessage } from '../../runtime/error-message.ts';
import { systemClock } from '../../runtime/clock.ts';
import { EXIT, UsageError } from '../../runtime/exit-code.ts';
import { withPackage } from '../../runtime/optional-package.ts';
import { packageFolder } from '../../runtime/package-files.ts';
import { type CommandDefinition, type Invocation, list, type OptionName, type OptionSpecs, text } from '../command.ts';
import { shortPath } from '../../runtime/folders.ts';
import { catchInterrupts } from '../../harness/run/process/interrupt.ts';

/** Matches an image name: [HOST[:PORT]/]PATH[:TAG]. */
const IMAGE_NAME = /^([\w.-]+(:\d+)?\/)?[a-z0-9][a-z0-9._/-]*(:\w[\w.-]{0,127})?$/;

const OPTIONS = {
  tag: {
    short: 't',
    placeholder: 'NAME',
    description: 'name of the image',
    defaultText: "a name derived from the image's content",
  },
  'base-image': {
    placeholder: 'IMAGE',
    description: 'image with Node to build on',
    defaultText: 'WINDTUNNEL_BASE_IMAGE, or node:26-bookworm-slim',
  },
  platform: { placeholder: 'OS/CPU', description: "platform of the image: 'linux/amd64'", defaultText: "the engine's" },
  package: {
    multiple: true,
    placeholder: 'NAME',
    description: 'installed package to add, for an import whose name is computed; may be repeated',
  },
} satisfies OptionSpecs;

type ImageInvocation = Invocation<typeof OPTIONS>;

export const image: CommandDefinition<typeof OPTIONS> = {
  options: OPTIONS,
  notes: `The image contains your installed versions of Windtunnel and of the npm packages that the scenarios import. It needs no other
file of your project, because each run sends its scenario to the agents. --target docker builds its image automatically.

Examples:
  windtunnel image ./orders.scenario.ts --tag registry.example/agent:1
  docker run --rm "$(windtunnel image)" run --list`,
  async run(invocation) {
    const tag = checked(invocation, 'tag', IMAGE_NAME, 'registry.example/agent:1');
    const base = checked(invocation, 'base-image', /^\w[\w.:/@-]*$/, 'node:26-bookworm-slim');
    const platform = checked(invocation, 'platform', /^\w+\/\w+(\/\w+)?$/, 'linux/amd64');
    const named = list(invocation, 'package').map(namedPackage);
    const packages = [...(await importedBy(invocation.positionals)), ...named];
    const builder = await builderHere();
    const names = [...new Set(packages.map(({ name, version }) => `${name} ${version}`))].join(', ');
    const progress = createProgress({ stream: process.stderr, clock: systemClock, colour: false });
    const onBuild = (name: string): void => {
      progress.note(`building ${name}${names && ` with ${names}`}`);
      progress.step('still building');
    };
    using interruption = catchInterrupts(() => {});
    const { signal } = interruption;
    try {
      const built = await buildImage(builder, { packages, tag, base, platform, onBuild, signal }).finally(() => progress.end());
      process.stdout.write(`${built}\n`);
      return EXIT.passed;
    } catch (error) {
      if (signal.aborted) return EXIT.interrupted;
      throw error;
    }
  },
};

function checked(
  invocation: ImageInvocation,
  name: OptionName<typeof OPTIONS, string>,
  form: RegExp,
  example: string,
): string | undefined {
  const value = text(invocation, name);
  if (value !== undefined && !form.test(value)) throw new UsageError(`--${name} takes a name such as ${example}, not '${value}'`);
  return value;
}

function namedPackage(name: string): WantedPackage {
  const found = packageNameOf(name) === name ? findPackage(name, process.cwd()) : undefined;
  if (found === undefined) throw new UsageError(`--package takes the name of a package that is installed here, not '${name}'`);
  if (found.isLinked)
    throw new UsageError(
      `the package ${name} is a symbolic link to ${found.folder}, so leave it out of the image: each run sends linked packages to the agents if the scenario imports them by name`,
    );
  return { ...found, specifiers: [] };
}

/**
 * Returns the packages that the scenarios import, except linked packages such as workspaces. Each run sends those to its agents
 * itself.
 */
async function importedBy(scenarios: readonly string[]): Promise<WantedPackage[]> {
  const files = scenarios.filter((path) => /\.[cm]?[jt]s$/.test(path) && existsSync(path));
  const warnings: string[] = [];
  for (const scenario of scenarios) {
    // Loading the scenario finds variants and computed imports. Ignore errors, because loading may fail without the environment
    // variables of a run.
    await loadScenarios([scenario], packageFolder('scenarios')).catch((error: unknown) => {
      if (!files.includes(scenario)) throw error;
      warnings.push(`${errorMessage(error)}\n  Its imports are therefore found by reading its source, without running it.`);
    });
  }
  const { packages, looseEnds } = userImports(files);
  const problems = looseEnds.filter(({ isFatal }) => isFatal).map(({ importer, problem }) => `${shortPath(importer)} ${problem}`);
  if (problems.length > 0) throw new PackagingError(problems.join('; '));
  for (const { importer, problem } of looseEnds)
    warnings.push(`${shortPath(importer)} ${problem}. If agents need a package for it, add that with --package NAME.`);
  for (const warning of warnings) process.stderr.write(`windtunnel: ${warning}\n`);
  return packages.filter(({ isLinked }) => !isLinked);
}

async function builderHere(): Promise<ImageBuilder> {
  const builder = await commandBuilder();
  if (builder !== undefined) return builder;
  const load = () => import('../../harness/systems/docker/docker-engine.ts');
  const { dockerEngine } = await withPackage('testcontainers', 'an image needs the command docker, or', load);
  return engineBuilder(await dockerEngine());
}
