import { resolve } from 'node:path';
import { known } from '../../../../runtime/assert.ts';
import { attempt } from '../../../../runtime/attempt.ts';
import { withPackage } from '../../../../runtime/optional-package.ts';
import { ScenarioError } from '../../../options/options.ts';
import { shareBuilds } from '../../docker/share-builds.ts';
import { metricsAt } from '../../found/metrics-paths.ts';
import { LaunchError } from '../../running-system.ts';
import { launchedServices, listMetricsEndpoints } from '../../services/facts.ts';
import { definition } from '../../services/options.ts';
import { type AskedFor, type LaunchContext, type Launched, offersOfLinks, type SystemKind } from '../../system-kind.ts';
import { noteExposure } from './app/exposure.ts';
import { WHY_NO_QUERIES } from './app/missing-servers.ts';
import { hasPrivateNetwork } from './app/app-seal.ts';
import { MissingError } from './compose-program.ts';
import type { LaunchedCompose } from './launched-compose.ts';
import type { ComposeModel } from './model.ts';
import { composeFileSchema, hasComposeFiles, type ValidComposeFile } from './options.ts';
import { knownMembers, longRunning, outlineOf, outlineProblems, servicesByPublishedPort, withApp } from './outline.ts';
import { describeProjectInputs } from './project-inputs.ts';
import { type ReadProject, readProject } from './read-model.ts';
import { relocateProject } from './relocation.ts';
import { findKeptPort } from './seal/port-plan.ts';
import { type ProjectSettings, readSettings } from './seal/settings.ts';
import { findSharedResource } from './shared-resources.ts';

export const composeFileKind: SystemKind<ValidComposeFile> = {
  describes: 'system',
  kind: 'compose-file',
  summary: 'the services of a compose file, made with compose(FILE, ...) and started for the run',
  schema: composeFileSchema,
  read(system, { folder }, origin) {
    let project: ReadProject;
    try {
      project = readOnce(system, folder);
    } catch (error) {
      if (!(error instanceof LaunchError)) throw error;
      // A scenario that names its services can be listed and checked without Compose or the file.
      if (Object.keys(system.services).length > 0 && error instanceof MissingError) return system;
      throw new ScenarioError([`${origin}: system: ${error.message}`], { cause: error });
    }
    const outline = withApp(outlineOf(project.model, system[definition]), system);
    const problems = outlineProblems(outline, system);
    if (problems.length > 0) throw new ScenarioError(problems.map((problem) => `${origin}: system.${problem}`));
    const found = { members: knownMembers(outline), services: longRunning(outline).map(({ name }) => name) };
    const shared = findSharedResource(project.model, system.ports !== 'free');
    return { ...system, found: { ...found, ...(shared !== undefined && { shared }) } };
  },
  canRunTwice: (system, folder) => sharedBetweenRuns(system, folder) ?? true,
  sharedBetweenRuns,
  facts(system) {
    const named = Object.keys(system.services);
    const { members, services } = system.found ?? {
      members: named.map((id) => ({ id, service: id, hasRoles: system[definition][id]?.role !== undefined })),
      services: named,
    };
    return {
      name: 'compose-file',
      isLaunched: true,
      members,
      services,
      offers: {
        processes: true,
        pausing: true,
        data: true,
        disconnecting:
          system.app === undefined || 'needs a system whose services are all containers. With `app`, use a partition',
        network: true,
        ...offersOfLinks(
          system.network === 'packets' && "acts on Windtunnel's proxies, so it needs a system without network: 'packets'",
        ),
        roles:
          members.some(({ hasRoles }) => hasRoles) ||
          'needs to know which instance is the leader: give a service the function `role`',
      },
      comesFrom: 'folder',
      ...(system.app?.tests !== undefined && {
        hasTests: true,
        testSettings: { command: system.app.tests, files: system.app.testFiles, maxWaitMs: system.app.testsWait },
      }),
      ...(hasComposeFiles(system) ? { needs: ['Docker Compose'] } : { needs: [], whyNoQueries: WHY_NO_QUERIES }),
    };
  },
  describePrograms(system, folder) {
    const project = attempt(() => readOnce(system, folder));
    if (project === undefined) return undefined;
    const services = Object.values(project.model.services ?? {});
    const commands = services.map(({ image, entrypoint, command }) => [image?.replace(/[:@][^/]*$/, ''), entrypoint, command]);
    if (system.app !== undefined) {
      const folders = [resolve(folder, system.app.cwd)];
      const setup = system.setup?.map(({ command }) => command).join('\n');
      return {
        commands: [system.app.command, system.app.tests, JSON.stringify(commands)].filter(Boolean).join('\n'),
        setup,
        folders,
        runsIn: 'host',
      };
    }
    const runsIn = services.some(({ build }) => build !== undefined) ? 'build' : 'image';
    return { commands: JSON.stringify(commands), folders: [project.directory], runsIn };
  },
  describeInputs(system, folder, root) {
    const project = system.app === undefined ? attempt(() => readOnce(system, folder)) : undefined;
    const inputs = project && describeProjectInputs(project, root);
    return inputs && { ...inputs, settings: inputs.settings + JSON.stringify([system, system[definition]]).replaceAll(root, '') };
  },
  noteExposure: ({ app }, onNote) => noteExposure(app, onNote),
  shareBuilds: async (system) => (hasComposeFiles(system) ? shareBuilds() : undefined),
  relocate: relocateProject,
  launch: (system, context) => (system.outsideServers === 'blocked' ? launchBlocked : launchProject)(system, context),
};

async function launchProject(system: ValidComposeFile, context: LaunchContext): Promise<Launched> {
  if (!hasComposeFiles(system)) {
    const { launchAppAlone } = await import('./app/launch-alone.ts');
    return addressed(await launchAppAlone({ ...context, system }), system, context.askedFor);
  }
  const load = () => import('./launch.ts');
  const { launchComposeFile } = await withPackage('testcontainers', 'containers need', load);
  return addressed(await launchComposeFile({ ...context, system }), system, context.askedFor);
}

/** A pass that has a guard of its own gets no second set of firewalls. */
async function launchBlocked(system: ValidComposeFile, context: LaunchContext): Promise<Launched> {
  const { OutsideBlock, requireBlocking } = await import('../../outside/outside-block.ts');
  const block = context.outsideGuard === undefined ? await OutsideBlock.create(context) : undefined;
  const outsideGuard = context.outsideGuard ?? block;
  const launched = await launchProject(system, { ...context, outsideGuard });
  if (outsideGuard === undefined) return launched;
  try {
    await requireBlocking(outsideGuard, known(launched.system.extent, 'a compose system has an extent'));
  } catch (error) {
    await launched.system.stop();
    throw error;
  }
  if (block === undefined) return launched;
  launched.system.onEvent(block.onEvent);
  Object.assign(launched.system, { blindSpots: block.blindSpots });
  return launched;
}

function sharedBetweenRuns(system: ValidComposeFile, folder?: string): string | undefined {
  if (system.app !== undefined && !hasPrivateNetwork(system.app))
    return 'the application on the host uses fixed ports, so two copies cannot run at once';
  if (system.found?.shared !== undefined || folder === undefined) return system.found?.shared;
  const keepsPorts = system.ports !== 'free';
  return inspectSettings(
    system,
    folder,
    (model, settings) => findSharedResource(model, keepsPorts) ?? findKeptPort(model, settings),
  );
}

/** Cache of parsed compose files, because `windtunnel hunt` validates its scenario many times. A launch does not use it. */
const projects = new Map<string, ReadProject>();

export function readOnce(system: ValidComposeFile, folder: string): ReadProject {
  const key = JSON.stringify([resolve(folder), system.file, system.profiles, system.without, system.env, system.envFile]);
  return projects.getOrInsertComputed(key, () => readProject(system, folder));
}

/** Returns undefined if the file cannot be read, which the launch reports. */
function inspectSettings<Result>(
  system: ValidComposeFile,
  folder: string,
  inspect: (model: ComposeModel, settings: ProjectSettings) => Result,
): Result | undefined {
  const project = attempt(() => readOnce(system, folder));
  return project && inspect(project.model, readSettings(project, outlineOf(project.model, system[definition])));
}

function addressed(
  { running, outline, front, movedPorts }: LaunchedCompose,
  system: ValidComposeFile,
  askedFor: AskedFor | undefined,
): Launched {
  const addressOf = (member: string): string => running.members.find(({ id }) => id === member)?.directEndpoint ?? '';
  // Sorts the front service (the entry point) last, because requests that name only a path go to the last service.
  const all = longRunning(outline)
    .toSorted((a, b) => Number(a.name === front) - Number(b.name === front))
    .map(({ name, members, settings: { role, metrics, metricsPort } }) => ({
      name,
      members,
      hasRoles: role !== undefined,
      metrics,
      metricsPort,
    }));
  const services = all.map((service) => ({ ...service, members: service.members.filter((member) => addressOf(member) !== '') }));
  const { addresses } = launchedServices(running, { kind: system.kind, services });
  // A worker may have no port but that of its metrics.
  const launched = {
    system: running,
    metrics: listMetricsEndpoints(running, all),
    addresses: { ...addresses, publishedPorts: servicesByPublishedPort(outline), movedPorts },
  };
  if (system.metrics === undefined && launched.metrics.length > 0) return launched;
  const places = services.flatMap(({ name: service, members }) =>
    members.map((name) => ({ name, service, address: addressOf(name) })),
  );
  const httpEndpoints = services.at(-1)?.members.map(addressOf) ?? [];
  const more = metricsAt({ members: places, httpEndpoints, metrics: system.metrics }, askedFor);
  const isNew = ({ instance }: { readonly instance: string }): boolean =>
    !launched.metrics.some((each) => each.instance === instance);
  return { ...launched, metrics: [...launched.metrics, ...more.filter(isNew)] };
}
