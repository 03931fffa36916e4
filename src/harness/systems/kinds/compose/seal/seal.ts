// Hides the run's containers, and starts the helper containers that stand between the members and the engine's machine.

import type { ContainerRuntimeClient } from 'testcontainers';
import type { Clock } from '../../../../../runtime/clock.ts';
import { errorMessage } from '../../../../../runtime/error-message.ts';
import { labelsOf } from '../../../docker/docker-engine.ts';
import {
  LinkContainer,
  type LinkContainerPlan,
  type LinkSetting,
  prepareLinkSetting,
} from '../../../docker/links/link-container.ts';
import { partsOf, withSource } from '../../../docker/mount-parts.ts';
import { LaunchError } from '../../../running-system.ts';
import { CHECK_ENGINE } from '../../../remedies.ts';
import { imageFacts } from '../images.ts';
import { type ComposeModel, isEngineSocket } from '../model.ts';
import type { ServiceOutline } from '../outline.ts';
import { hideSettings } from './hiding.ts';
import type { SealPlan } from './plan.ts';
import { leadToRelays, type RelayOptions, type RelayPlan } from './relays.ts';
import { listMachinePorts } from './surroundings.ts';

/** Carries out a plan for one launch. The cleanup by the project's labels removes the helper containers. */
export class Seal {
  readonly #plan: SealPlan;
  readonly #engine: ContainerRuntimeClient;
  readonly #project: string;
  readonly #clock: Clock;
  #setting: Promise<LinkSetting> | undefined;
  #relays: readonly RelayPlan[] = [];
  /** The path of the filter's socket, for each engine socket that a service mounts. */
  readonly #filters = new Map<string, string>();

  constructor(plan: SealPlan, engine: ContainerRuntimeClient, project: string, clock: Clock) {
    this.#plan = plan;
    this.#engine = engine;
    this.#project = project;
    this.#clock = clock;
  }

  /**
   * Changes `model`, in which each member has a service of its own. Call this before the containers are created.
   * @param linked the members that have link containers
   * @param targets see `leadToLinks`
   * @throws LaunchError
   */
  async apply(
    model: ComposeModel,
    outline: readonly ServiceOutline[],
    linked: readonly string[],
    targets?: RelayOptions['targets'],
  ): Promise<void> {
    const { neighbours, settings, hidesSettings, relayed, kept } = this.#plan;
    const services = Object.values(model.services ?? {});
    const isWatched = neighbours.some(({ watchesEngine }) => watchesEngine);
    for (const service of hidesSettings ? services : []) {
      hideSettings(service, isWatched, (await imageFacts(this.#engine, service.image ?? ''))?.Config?.Labels ?? {});
      const { volumes = [] } = service;
      for (const [at, mount] of volumes.entries())
        if (isEngineSocket(mount))
          volumes[at] = withSource(mount, await this.#startFilter(partsOf(mount).source).catch(explainHelper));
    }
    if (relayed.size === 0) return;
    // By now the variables also have the address of the run's receiver of spans.
    const texts = [
      JSON.stringify(services.map(({ environment }) => environment)),
      ...[...settings.values()].flat().map(({ text }) => text),
    ];
    const machinePorts = [
      ...new Set([...kept.map(({ published }) => Number(published)), ...(await listMachinePorts(neighbours, texts))]),
    ];
    this.#relays = leadToRelays(model, { ...this.#plan, project: this.#project, outline, linked, targets, machinePorts });
  }

  /** The member for the name of each relay's container. */
  get relays(): Map<string, string> {
    return new Map(this.#relays.map(({ member, container }) => [container.name, member]));
  }

  /** Call this when the networks exist. Returns the member for each IP address of a relay. @throws LaunchError */
  async startRelays(): Promise<Record<string, string>> {
    const starts = this.#relays.map(async ({ member, container: plan, ports }) => {
      const container = await this.#startHelper(plan);
      await container.send('relay', { ports });
      const networks = Object.values((await container.inspect()).NetworkSettings.Networks);
      return networks.flatMap(({ IPAddress: v4, GlobalIPv6Address: v6 }) =>
        [v4, v6].filter(Boolean).map((address) => [address, member] as const),
      );
    });
    // Wait for all starts, so that none creates a container after the cleanup.
    await Promise.allSettled(starts);
    return Object.fromEntries((await Promise.all(starts).catch(explainHelper)).flat());
  }

  /** Returns the path of the filter's socket on the engine's machine. The socket is in a volume, because that machine may be remote. */
  async #startFilter(socket: string): Promise<string> {
    const started = this.#filters.get(socket);
    if (started !== undefined) return started;
    const { dockerode } = this.#engine.container;
    const name = `${this.#project}.engine-${this.#filters.size + 1}`;
    await dockerode.createVolume({ Name: name, Labels: labelsOf(this.#project) });
    const hostConfig = {
      Binds: [`${socket}:/engine.sock`, `${name}:/filter`],
      CapAdd: ['CHOWN', 'DAC_OVERRIDE'],
      SecurityOpt: ['label=disable'],
    };
    const container = await this.#startHelper({ name, networks: [], ports: [], hostConfig });
    const plan = {
      engine: '/engine.sock',
      listen: '/filter/docker.sock',
      project: this.#project,
      names: this.#plan.containerNames,
    };
    await container.send('filterEngine', plan);
    const path = `${(await dockerode.getVolume(name).inspect()).Mountpoint}/docker.sock`;
    this.#filters.set(socket, path);
    return path;
  }

  async #startHelper(plan: LinkContainerPlan): Promise<LinkContainer> {
    this.#setting ??= prepareLinkSetting(
      this.#engine,
      this.#project,
      this.#clock,
      (line) => void process.stderr.write(`${line}\n`),
    );
    return LinkContainer.start(await this.#setting, plan);
  }
}

function explainHelper(error: unknown): never {
  throw new LaunchError(
    `Windtunnel could not start its own container that isolates the run from your other containers: ${errorMessage(error)}. ${CHECK_ENGINE}`,
    { cause: error },
  );
}
