// Reads a compose file, turns it into a separate Compose project for this run, and starts that project.

import { basename, join } from 'node:path';
import type { ContainerRuntimeClient } from 'testcontainers';
import { known } from '../../../../runtime/assert.ts';
import { freshSeed, Random } from '../../../../runtime/random.ts';
import { sum } from '../../../../runtime/sum.ts';
import { abortable } from '../../../../runtime/wait.ts';
import { SwitchError } from '../../docker/container-switch.ts';
import { removeMadeFor } from '../../docker/docker-cleanup.ts';
import { dockerEngine, isPodman, labelsOf, thisHarness } from '../../docker/docker-engine.ts';
import { uniqueName } from '../../docker/docker-network.ts';
import { engineFiles } from '../../docker/engine-files.ts';
import { enginePlace } from '../../docker/engine-place.ts';
import { makeLinkImage } from '../../docker/links/link-image.ts';
import { MountCopies } from '../../docker/mount-copies.ts';
import { chooseNetwork, type NetworkChoice } from '../../docker/network-choice.ts';
import { sharedImages, timeBuild } from '../../docker/shared-images.ts';
import { Guard } from '../../members/guard.ts';
import { INTERRUPTED_LAUNCH, launchOnFreePorts, startedOrStopped } from '../../members/launched-system.ts';
import { isPortTaken, LaunchError } from '../../running-system.ts';
import { definition } from '../../services/options.ts';
import { GUESSED_FRONT } from '../../system-kind.ts';
import { AppSandbox, ExposedWriteError, launchOnCopyIfNeeded } from './app/app-sandbox.ts';
import { checkAppSeal, hasPrivateNetwork } from './app/app-seal.ts';
import { noteExposure } from './app/exposure.ts';
import { APP } from './app/options.ts';
import { planApp } from './app/plan.ts';
import { arrange } from './arrangement.ts';
import { buildOrder } from './build-order.ts';
import { ServiceContainer } from './container.ts';
import { frontOf } from './front.ts';
import { BuiltImages, withImagePorts } from './images.ts';
import { isolate } from './isolation.ts';
import { addApp, type ComposeFileOptions, type LaunchedCompose } from './launched-compose.ts';
import { printNoteOnce } from '../../../../runtime/printed-notes.ts';
import { leadToLinks, mayConnectByAddress } from './linking.ts';
import { type ComposeModel, mountsEngineSocket } from './model.ts';
import { chooseObservedServices } from './observed-services.ts';
import type { ValidComposeFile } from './options.ts';
import { longRunning, outlineOf, outlineProblems, type ServiceOutline, withApp } from './outline.ts';
import { dropFixedPorts, explainTakenPort, listFixedPorts, publish } from './publishing.ts';
import { addProfilers } from './profiling.ts';
import { ComposeProject } from './project.ts';
import { type ReadProject, readProject, unusedOverride } from './read-model.ts';
import { listNeighbours } from './seal/neighbours.ts';
import { describeBypasses, planSeal, type SealPlan } from './seal/plan.ts';
import { Seal } from './seal/seal.ts';
import type { Created } from './places.ts';
import { ComposeSystem } from './system.ts';
import { createCleanup } from '../../../../runtime/clean-up.ts';
import { blockMountedSockets } from './seal/mounted-sockets.ts';
import { hasOnlyDependencies } from './only-dependencies.ts';

/**
 * Starts the compose file's services, and resolves when all are ready.
 * @throws LaunchError; everything that was started is then stopped
 */
export async function launchComposeFile(options: ComposeFileOptions): Promise<LaunchedCompose> {
  const { system, systemId, folder, onNote = printNoteOnce } = options;
  const name = uniqueName(systemId)
    .toLowerCase()
    .replaceAll(/[^a-z\d]+/g, '-');
  const read = readProject(system, folder, name);
  for (const profile of read.unknownProfiles)
    onNote(
      `no service has the profile '${profile}', so only these start: ${Object.keys(read.model.services ?? {}).join(', ')}. \`docker compose config --profiles\` lists the profiles`,
    );
  const outline = outlineOf(read.model, system[definition]);
  const problems = outlineProblems(withApp(outline, system), system);
  if (problems.length > 0) throw new LaunchError(problems.join('\n'));
  const override = unusedOverride(system, folder);
  if (override !== undefined)
    onNote(`${basename(override)} is not used, as with \`docker compose -f\`. To use it, name both files, or only their folder`);
  const hooked = Object.entries(read.model.services ?? {}).flatMap(([service, own]) =>
    own.pre_stop === undefined ? [] : service,
  );
  if (hooked.length > 0 && options.faults?.some(({ needs }) => needs.includes('processes')) === true)
    onNote(`when a fault stops ${hooked.join(', ')}, its pre_stop commands are not run`);
  const engine = await dockerEngine();
  const asked = system.app === undefined ? system.network : 'links';
  const choice = chooseNetwork(asked, { ...options, ...(mayConnectByAddress(read.model) && { prefersLinks: false }) });
  // In this machine's network, the application's links take the published ports. Without links, the containers keep them.
  const isShared = system.app !== undefined && !hasPrivateNetwork(system.app);
  const movesPorts = isShared ? needsAppLinks(choice, options) : system.ports === 'free';
  noteExposure(system.app, onNote);
  await checkAppSeal(system, folder, read.model, () => listNeighbours(engine, read.directory));
  const sealPlan = await planSeal(engine, read, outline, movesPorts);
  const moved = new Set(sealPlan.moved.filter(({ protocol }) => protocol === 'tcp').map(({ published }) => Number(published)));
  // Choose ports without the run's seed. Otherwise two runs with the same seed would compete for the same ports.
  const random = new Random(freshSeed());
  const most = sum(outline, ({ members, settings }) => members.length * (1 + Object.keys(settings.ports ?? {}).length));
  const ofApp = system.app === undefined ? 0 : 1 + sealPlan.kept.length;
  let launched: Omit<LaunchedCompose, 'running'> | undefined;
  const launchWith = (network: NetworkChoice, whyNoLinks?: string, haveLinksFailed = false): Promise<ComposeSystem> =>
    // Each moved port may need a free one, and may be among the chosen ones, where it would have two meanings.
    launchOnFreePorts(most + ofApp + 2 * moved.size, random, async (ports) => {
      const common = { ...options, onNote, engine, name, random, outline, network, sealPlan, whyNoLinks, haveLinksFailed };
      const usable = ports.filter((port) => !moved.has(port));
      const attempt = await launchOnCopyIfNeeded(() =>
        launchOn([...usable], { ...common, movesPorts, read: structuredClone(read) }),
      );
      launched = attempt;
      return attempt.running;
    });
  const obstacle = choice === 'direct' ? await findObstacleToLinks(engine, options) : undefined;
  const running = await launchWith(choice, obstacle).catch((error: unknown) => {
    if (error instanceof StartWithLinksError) {
      const reason = `the system did not start with proxies between its services (${error.message.replace(/(?:\. |\n).*/s, '')})`;
      onNote(
        `${reason}, so it starts again without them. Set \`readCalls: false\` in the scenario to skip that attempt next time`,
      );
      return launchWith('direct', reason, true);
    }
    if (!(error instanceof SwitchError) || choice !== 'packets or links') throw error;
    onNote(error.message);
    onNote(
      "so faults act on TCP proxies instead. To use those from the start, set `network: 'links'` in the third argument of compose()",
    );
    return launchWith('links');
  });
  return { ...known(launched, 'it was launched'), running };
}

function needsAppLinks(network: NetworkChoice, { observesCalls }: ComposeFileOptions): boolean {
  return network !== 'direct' || observesCalls === true;
}

/** The system did not start, and links that only read calls may be the cause. */
class StartWithLinksError extends LaunchError {}

async function findObstacleToLinks(
  engine: ContainerRuntimeClient,
  { faults = [] }: ComposeFileOptions,
): Promise<string | undefined> {
  if (faults.some(({ needs }) => needs.includes('disconnecting')))
    return 'proxies would change what a disconnected service looks like to its callers';
  return (await isPodman(engine)) ? "Windtunnel's proxies between containers do not work with Podman" : undefined;
}

interface Attempt extends ComposeFileOptions {
  readonly onNote: (note: string) => void;
  readonly engine: ContainerRuntimeClient;
  /** Name of the Compose project. */
  readonly name: string;
  readonly random: Random;
  readonly network: NetworkChoice;
  readonly whyNoLinks: string | undefined;
  readonly haveLinksFailed: boolean;
  readonly read: ReadProject;
  readonly sealPlan: SealPlan;
  readonly movesPorts: boolean;
  readonly outline: readonly ServiceOutline[];
}

/** Whether the image of the links is worth making beside the project's own builds. */
function expectsLinkContainers({ system, outline, network, observesCalls, whyNoLinks }: Attempt): boolean {
  const hasLinks = network === 'links' || (network === 'direct' && observesCalls === true && whyNoLinks === undefined);
  return hasLinks && system.app === undefined && longRunning(outline).length > 1;
}

async function launchOn(freePorts: number[], attempt: Attempt): Promise<LaunchedCompose> {
  const { system, engine, name, read, onNote, onStep = () => {}, clock, signal } = attempt;
  const { model } = read;
  const labels = labelsOf(name);
  const copies = new MountCopies(engineFiles(engine, labels), onNote);
  const project = new ComposeProject(engine, name, read, join(copies.folder, 'compose.json'));
  const shared = sharedImages();
  const images = new BuiltImages(project, shared !== undefined);
  const guard = new Guard();
  const created: Created[] = [];
  let appSandbox: AppSandbox | undefined;
  const standIns = createCleanup();
  let linkImage: Promise<unknown> = Promise.resolve();
  let removal: Promise<void> | undefined;
  const remove = (): Promise<void> => {
    for (const { container } of created) container.leave();
    return (removal ??= linkImage
      .then(() => removeMadeFor(engine, name, copies))
      .then(() => appSandbox?.[Symbol.asyncDispose]())
      .then(() => images.remove())
      .then(() => standIns.disposeAsync())
      .then(() => guard.close()));
  };
  const interruption = new LaunchError(INTERRUPTED_LAUNCH);
  const interrupted = new AbortController();
  const interrupt = (): void => {
    project.cancel();
    interrupted.abort(interruption);
  };
  signal?.addEventListener('abort', interrupt);
  try {
    signal?.throwIfAborted();
    await guard.watchMark(name);
    await guard.watchEngine(thisHarness());
    // The start of the links tries again, and reports a failure.
    if (shared !== undefined && expectsLinkContainers(attempt)) linkImage = makeLinkImage(engine, name).catch(() => {});
    if (attempt.movesPorts) dropFixedPorts(model, attempt.sealPlan.kept);
    const fixedPorts = listFixedPorts(model);
    const builders = await isolate(model, { project: name, labels, copies, onNote, shared });
    await timeBuild(clock, () => images.build(model, buildOrder(model, builders, read.directory, copies.folder), onStep));
    signal?.throwIfAborted();
    const outline = await withImagePorts(attempt.outline, model, project, onStep);
    const front = chosenFront(outline, system, onNote);
    const places = await arrange(model, outline, freePorts, project, attempt);
    if (attempt.profiling !== undefined) await addProfilers(model, outline, project, attempt.profiling);
    const members = longRunning(outline).flatMap((service) => service.members);
    const onlyObserves = attempt.network === 'direct' && attempt.observesCalls === true && attempt.whyNoLinks === undefined;
    const observed = onlyObserves
      ? chooseObservedServices(model, outline, attempt.sealPlan.settings, front, system.network)
      : undefined;
    const hasLinks = attempt.network === 'links' || (observed !== undefined && observed.targets.size > 0);
    const linkNetworks = hasLinks ? leadToLinks(model, members, name, observed?.targets) : undefined;
    const packetFaults = attempt.network === 'links' ? undefined : attempt.packetFaults;
    if (attempt.network !== 'direct')
      describeBypasses(attempt.sealPlan, attempt.network === 'links').forEach((note) => onNote(note));
    const findMovedPorts = await publishMovedPorts(model, outline, freePorts, attempt);
    const app =
      system.app &&
      planApp(system.app, freePorts, {
        folder: attempt.folder,
        outline: withApp(outline, system),
        containers: {
          model,
          directory: read.directory,
          front,
          sealPlan: attempt.sealPlan,
          place: await enginePlace(engine),
          needsLinks: needsAppLinks(attempt.network, attempt),
        },
        receiver: attempt.tracing?.receiver,
      });
    appSandbox = app && (await AppSandbox.open(app, attempt));
    if (attempt.outsideGuard !== undefined) await blockMountedSockets(model, attempt.outsideGuard, standIns);
    const seal = new Seal(attempt.sealPlan, engine, name, clock);
    await seal.apply(model, outline, [...(linkNetworks?.keys() ?? [])], observed?.targets);
    await project.create(model);
    const relayAddresses = await seal.startRelays();
    for (const place of places) created.push({ ...place, container: await ServiceContainer.of(project, place.name, clock) });
    signal?.throwIfAborted();
    const isEngineWatched = Object.values(model.services ?? {}).some(mountsEngineSocket);
    const running = new ComposeSystem(
      {
        ...attempt,
        project,
        front,
        app,
        appSandbox,
        remove,
        observed,
        linkNetworks,
        relayAddresses,
        relays: seal.relays,
        packetFaults,
        isEngineWatched,
        setup: system.setup,
      },
      created,
    );
    const start = () =>
      abortable(running.start(), interrupted.signal).catch(async (error: Error) => {
        if (error instanceof ExposedWriteError) throw error;
        await attempt.outsideGuard?.stopIfBlocked('the start');
        const isSuspected = signal?.aborted !== true && !isPortTaken(error) && (await running.mayLinksHaveCaused(error));
        if (isSuspected) throw new StartWithLinksError(error.message, { cause: error });
        return explainTakenPort(error, fixedPorts);
      });
    await startedOrStopped(running, start);
    return addApp({ running, outline, front, movedPorts: findMovedPorts(running) }, app?.outline);
  } catch (error) {
    await remove();
    throw signal?.aborted === true ? interruption : error;
  } finally {
    signal?.removeEventListener('abort', interrupt);
  }
}

/** Publishes the moved ports under free numbers. The returned function gives the load's address for each, once the system runs. */
async function publishMovedPorts(
  model: ComposeModel,
  outline: readonly ServiceOutline[],
  freePorts: number[],
  { engine, sealPlan }: Attempt,
): Promise<(running: ComposeSystem) => Record<string, string>> {
  const place = await enginePlace(engine);
  const addresses = sealPlan.moved.flatMap(({ service, published, target, protocol }) => {
    const member = outline.find(({ name }) => name === service)?.members[0];
    const port = member === undefined || protocol !== 'tcp' ? undefined : publish(model, member, target, place, freePorts);
    return port === undefined ? [] : [[published, `${place.host}:${port}`] as const];
  });
  // Faults on the load's traffic act only at a member's `endpoint`.
  return ({ members }) =>
    Object.fromEntries(
      addresses.map(([port, direct]) => [
        port,
        members.find(({ directEndpoint }) => directEndpoint === direct)?.endpoint ?? direct,
      ]),
    );
}

/**
 * Returns the name of the service that receives requests that name only a path.
 * @throws LaunchError if a service needs a port and has none
 */
function chosenFront(
  outline: readonly ServiceOutline[],
  system: ValidComposeFile,
  onNote: Attempt['onNote'],
): string | undefined {
  const isOnHost = system.app !== undefined && (system.app.command !== undefined || hasOnlyDependencies(outline));
  const isApp = isOnHost && (system.requestsTo ?? APP) === APP;
  const { service, isGuessed } = (isApp ? undefined : frontOf(outline, system.requestsTo, system[definition])) ?? {};
  const portless = outline.find(({ name, ports, settings: { metrics, metricsPort, ready } }) => {
    const isAsked = ready === 'tcp' || (typeof ready === 'object' && 'http' in ready);
    return ports.length === 0 && (name === service?.name || (metrics !== undefined && metricsPort === undefined) || isAsked);
  });
  if (portless !== undefined)
    throw new LaunchError(
      `neither the compose file nor the image has a port for ${portless.name}: give that service a \`port\` in a scenario, or add \`expose\` to it in the compose file`,
    );
  if (service !== undefined && isGuessed === true && system.app?.tests === undefined)
    onNote(
      `${GUESSED_FRONT} ${service.name}, port ${service.ports[0]}. --service chooses another service, as does the option requestsTo of a scenario`,
    );
  return isApp ? APP : service?.name;
}
