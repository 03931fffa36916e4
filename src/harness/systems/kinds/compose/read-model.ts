// Asks Compose for the model of a scenario's compose files.

import { existsSync, statSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { parseEnv } from 'node:util';
import { attempt } from '../../../../runtime/attempt.ts';
import { secretsOfEnvironment } from '../../../../runtime/hidden-values.ts';
import { readSavedTextSync } from '../../../../runtime/saved-text.ts';
import { declarePublicNames, rememberSecrets } from '../../../../runtime/secrets.ts';
import { askCompose, type Command, installedCompose, MissingError } from './compose-program.ts';
import { type ComposeModel, mountApiSocket, parseComposeModel } from './model.ts';
import { hasComposeFiles, type ValidComposeFile } from './options.ts';
import { removeServices } from './without.ts';

export type ComposeSource = Pick<ValidComposeFile, 'file' | 'profiles' | 'without' | 'env' | 'envFile'>;

export interface ReadProject {
  /** The model, with only the services that will run. */
  readonly model: ComposeModel;
  /** The chosen profiles that no service has. Compose ignores them. */
  readonly unknownProfiles: readonly string[];
  readonly program: Command;
  /** The project's folder, which has its .env. */
  readonly directory: string;
  /** Compose options and environment variables that later commands also need. */
  readonly args: readonly string[];
  readonly env: Readonly<Record<string, string>>;
}

/**
 * Runs `compose config`, and parses the result. Without files, nothing runs, and the model is empty.
 * @param folder where relative paths start
 * @param name the value of COMPOSE_PROJECT_NAME in the files
 * @throws LaunchError
 */
export function readProject(source: ComposeSource, folder: string, name = 'windtunnel'): ReadProject {
  if (!hasComposeFiles(source))
    return { model: {}, unknownProfiles: [], program: ['docker', 'compose'], directory: folder, args: [], env: {} };
  const paths = [source.file].flat().map((file) => resolve(folder, file));
  const envFile = source.envFile === undefined ? undefined : resolve(folder, source.envFile);
  const missing = [...paths, envFile ?? folder].find((path) => !existsSync(path));
  if (missing !== undefined)
    throw new MissingError(
      `there is no file ${missing}. Correct the path of the ${missing === envFile ? 'env' : 'compose'} file`,
    );
  const [first = folder] = paths;
  const isFolder = paths.length === 1 && statSync(first).isDirectory();
  const directory = isFolder ? first : dirname(first);
  const given = Object.entries(source.env ?? {}).filter(([, value]) => value !== undefined);
  const env = {
    ...Object.fromEntries(given.map(([variable, value]) => [variable, String(value)])),
    ...(source.profiles && { COMPOSE_PROFILES: source.profiles.join(',') }),
  };
  rememberSecrets(secretsOfEnvironment(env));
  const program = installedCompose();
  const args = ['--project-name', name, ...(envFile === undefined ? [] : ['--env-file', envFile])];
  const files = isFolder ? [] : paths.flatMap((path) => ['--file', path]);
  const model = parseComposeModel(askCompose([...program, ...args, ...files, 'config'], { cwd: directory, env }));
  declarePublicNames([basename(directory), ...Object.keys(model.services ?? {})]);
  for (const { environment = {} } of Object.values(model.services ?? {})) rememberSecrets(secretsOfEnvironment(environment));
  if (model.name === undefined) {
    const saved = attempt(() => parseEnv(readSavedTextSync(envFile ?? join(directory, '.env'))));
    keepProfiles(model, { ...saved, ...process.env, ...env }['COMPOSE_PROFILES']?.split(',') ?? []);
  }
  const used = ['*', ...Object.values(model.services ?? {}).flatMap(({ profiles = [] }) => profiles)];
  const unknownProfiles = source.profiles?.filter((profile) => !used.includes(profile)) ?? [];
  for (const service of Object.values(model.services ?? {})) {
    delete service.profiles;
    mountApiSocket(service, process.env['DOCKER_HOST']);
  }
  removeServices(model, source.without ?? []);
  delete model.name;
  return { model, unknownProfiles, program, directory, args, env };
}

/**
 * Returns the path of an override file, such as compose.override.yaml, that exists but that Compose will ignore. Compose reads an
 * override file only if no file is named explicitly.
 */
export function unusedOverride({ file }: ComposeSource, folder: string): string | undefined {
  if (typeof file !== 'string' || !/(^|\/)(docker-)?compose\.ya?ml$/.test(file)) return undefined;
  return ['yaml', 'yml']
    .map((ending) => file.replace(/ya?ml$/, `override.${ending}`))
    .find((override) => existsSync(resolve(folder, override)));
}

/** Removes the services of inactive profiles, because Compose v1 prints the services of all profiles. */
function keepProfiles(model: ComposeModel, active: readonly string[]): void {
  const runs = (profiles: readonly string[] = []): boolean =>
    profiles.length === 0 || active.some((each) => each === '*' || profiles.includes(each.trim()));
  model.services = Object.fromEntries(Object.entries(model.services ?? {}).filter(([, { profiles }]) => runs(profiles)));
}
