// Attaches to workloads of a Kubernetes cluster, and leaves them running.

import { join } from 'node:path';
import { known } from '../../../../runtime/assert.ts';
import { type ApiAccess, apiAccess } from './api/api-access.ts';
import { type Chaos, ChaosMesh, type Disturbance } from './api/chaos-mesh.ts';
import { lackOfPermissions, requirePermissions } from './api/permissions.ts';
import { nameOf } from './api/pod-watch.ts';
import { EventLog } from '../../members/event-log.ts';
import { startedOrStopped } from '../../members/launched-system.ts';
import type { Parts, ProcessControl } from '../../parts.ts';
import { LaunchError, memberAt, type RunningMember, type RunningSystem, type SystemEvent } from '../../running-system.ts';
import type { LaunchContext, Launched } from '../../system-kind.ts';
import { Killers } from './killers.ts';
import { PodMember } from './member.ts';
import { MemberControl } from './member-control.ts';
import { LOGS, mayCrash, namedVictims, needsChaosMesh, permissionsFor } from './needs.ts';
import { podMembers, type ValidKubernetes } from './options.ts';
import { PodService } from './service.ts';

export interface KubernetesSystemOptions extends Pick<LaunchContext, 'logFolder' | 'clock' | 'faults' | 'signal' | 'onStep'> {
  readonly system: ValidKubernetes;
}

/** Time limit for listing the pods at the end of the run. */
const LAST_REFRESH_MS = 3_000;
const MAX_NOTES = 20;

/**
 * Checks permissions, and finds the members' pods.
 * @throws LaunchError or KubernetesError if permissions, pods or Chaos Mesh are missing; the system is then left untouched
 */
export async function attachKubernetes(options: KubernetesSystemOptions): Promise<KubernetesSystem> {
  const { system, faults = [], clock, signal } = options;
  const access = apiAccess(system, { interrupt: signal, clock });
  const [, lackOfLogs] = await Promise.all([
    requirePermissions(access, permissionsFor(system, faults)),
    lackOfPermissions(access, [LOGS]),
  ]);
  const mesh = system.chaosMesh ? new ChaosMesh(access, clock, signal) : undefined;
  if (faults.some(needsChaosMesh)) await mesh?.find();
  const running = new KubernetesSystem(options, access, mesh, lackOfLogs);
  return startedOrStopped(running, () => running.find());
}

export class KubernetesSystem implements RunningSystem {
  readonly members: readonly RunningMember[];
  readonly seen: readonly PodMember[];
  readonly metrics: Launched['metrics'];
  readonly notes: string[] = [];
  readonly blindSpots: string[] = [];
  readonly disconnecting: Parts['disconnecting'];
  readonly packetDelay: Parts['packetDelay'];
  readonly processes: ProcessControl = {
    crash: (member) => this.#control(member).crash(),
    shutDown: (member) => this.#control(member).shutDown(),
    restart: (member) => this.#control(member).restart(),
    ended: (member) => known(this.#member(member).life, 'it was found ready').ended.promise,
    seenOfEnd: (member) => this.#control(member).seenOfEnd,
    seenOfReturn: (member) => this.#control(member).seenOfReturn,
  };
  readonly #log = new EventLog<SystemEvent>();
  readonly events: readonly SystemEvent[] = this.#log.all;
  readonly #options: KubernetesSystemOptions;
  readonly #services: PodService[] = [];
  readonly #controls = new Map<string, MemberControl>();
  readonly #killers: Killers | undefined;
  readonly #left = new AbortController();
  #stopped: Promise<void> | undefined;

  constructor(options: KubernetesSystemOptions, access: ApiAccess, mesh: ChaosMesh | undefined, lackOfLogs: string | undefined) {
    const { system, logFolder, clock, onStep = () => {} } = options;
    const { by, image, namespace = access.namespace } = system.crash;
    const signal = AbortSignal.any([this.#left.signal, ...(options.signal ? [options.signal] : [])]);
    const common = { access, clock, onNote: (note: string) => this.#note(note) };
    this.#options = options;
    if (lackOfLogs !== undefined) this.#warn(`no logs are collected: ${lackOfLogs}`);
    const killers = (this.#killers =
      by === 'delete' ? undefined : new Killers({ access: { ...access, namespace }, image, clock, signal }));
    const all = podMembers(system);
    this.members = all.map(({ id, service }) => memberAt(id, system.services[service]?.address ?? ''));
    const [readsLogs, onEvent] = [lackOfLogs === undefined, (event: SystemEvent) => this.#log.add(event)];
    this.seen = all.map(({ id }) => new PodMember({ ...common, id, logFile: join(logFolder, `${id}.log`), readsLogs, onEvent }));
    this.metrics = Object.entries(system.services).flatMap(([name, settings]) => {
      const members = this.seen.filter((_, at) => all[at]?.service === name);
      const onBlindSpot = (reason: string): void => void this.blindSpots.push(reason);
      const service = new PodService({ ...common, name, settings, members, signal, onStep, onBlindSpot });
      this.#services.push(service);
      for (const member of members)
        this.#controls.set(member.id, new MemberControl({ member, service, access, killers, mayDelete: by !== 'kill', clock }));
      return (settings.metrics === undefined ? [] : members).map((member) => ({
        job: name,
        instance: member.id,
        endpoint: member.id,
        path: settings.metrics,
        get: (headers, ended) => service.metricsOf(member, headers, ended),
      }));
    });
    if (mesh === undefined) return;
    const disturb = async (member: string, disturbance: Disturbance): Promise<Chaos> => {
      const { pod } = this.#member(member);
      if (pod === undefined) throw new LaunchError(`${member} has no pod. Schedule the fault for a time when its pod is running`);
      return mesh.disturb(nameOf(pod), disturbance);
    };
    const cutOff = new Map<string, Chaos>();
    this.disconnecting = {
      disconnect: async (member) => void cutOff.set(member, await disturb(member, { kind: 'partition' })),
      async reconnect(member) {
        await cutOff.get(member)?.lift();
        cutOff.delete(member);
      },
      isConnected: async (member) => (await cutOff.get(member)?.isInForce()) !== true,
    };
    this.packetDelay = (member, delay) => disturb(member, { kind: 'delay', ...delay });
  }

  /** Finds the members, and makes sure that the faults can be carried out. */
  async find(): Promise<void> {
    const { system, faults = [], signal, onStep } = this.#options;
    await Promise.all(this.#services.map((service) => service.find()));
    await Promise.all(this.seen.map(({ told }) => told));
    const all = podMembers(system);
    for (const fault of faults.filter(({ kind }) => kind === 'restart'))
      for (const member of namedVictims(fault, all) ?? []) this.#control(member).refuseBarePod();
    const victims = new Set(faults.filter(mayCrash).flatMap((fault) => namedVictims(fault, all) ?? all.map(({ id }) => id)));
    if (victims.size > 0 && this.#killers !== undefined)
      onStep?.('starting a pod with hostPID on the node of each pod that a fault may crash');
    const warnings = await Promise.all([...victims].map((member) => this.#control(member).prepareCrash()));
    if (signal?.aborted === true) throw new LaunchError('the run was interrupted before its load began');
    for (const warning of warnings) if (warning !== undefined) this.#warn(warning);
  }

  get awaited(): string | undefined {
    return [...this.#controls.values()].map(({ awaited }) => awaited).find((text) => text !== undefined);
  }

  onEvent(listener: (event: SystemEvent) => void): () => void {
    return this.#log.on(listener);
  }

  /** Stops watching the pods, and removes the killer pods. Does not wait for members that are down: the cluster restarts them. */
  stop(): Promise<void> {
    return (this.#stopped ??= this.#leave());
  }

  async #leave(): Promise<void> {
    this.#left.abort();
    const [left = []] = await Promise.all([
      this.#killers?.close(),
      ...this.#services.map((service) => service.stop(LAST_REFRESH_MS)),
    ]);
    for (const problem of left) process.stderr.write(`windtunnel: ${problem}\n`);
  }

  #note(note: string): void {
    if (!this.notes.includes(note) && this.notes.length < MAX_NOTES) this.notes.push(note);
  }

  /** Shows a warning before the load, and records it in the result. */
  #warn(warning: string): void {
    process.stderr.write(`windtunnel: ${warning}\n`);
    this.#note(warning);
  }

  #member(id: string): PodMember {
    return known(
      this.seen.find((member) => member.id === id),
      `no such member: ${id}`,
    );
  }

  #control(member: string): MemberControl {
    return known(this.#controls.get(member), `no such member: ${member}`);
  }
}
