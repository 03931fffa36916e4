// Assigns the pods of one service to its members, and lets callers wait for pod changes.

import type { V1Container, V1Pod } from '@kubernetes/client-node';
import { type Clock, every } from '../../../../runtime/clock.ts';
import { didYouMean } from '../../../../runtime/did-you-mean.ts';
import { formatDuration } from '../../../../runtime/duration.ts';
import { poll } from '../../../../runtime/wait.ts';
import type { ApiAccess } from './api/api-access.ts';
import { containerOf, lastingContainers, stateOf } from './api/container-state.ts';
import { isReady, obstacleTo } from './api/pod-state.ts';
import { nameOf, PodWatch, uidOf } from './api/pod-watch.ts';
import { LaunchError } from '../../running-system.ts';
import { WAIT_LONGER } from '../../remedies.ts';
import type { PodMember } from './member.ts';
import { getFromPod, metricsPortOf } from './metrics.ts';
import type { ValidKubernetes } from './options.ts';

export interface PodServiceOptions {
  readonly name: string;
  readonly settings: ValidKubernetes['services'][string];
  readonly members: readonly PodMember[];
  readonly access: ApiAccess;
  readonly clock: Clock;
  /** Aborts any wait for pods. */
  readonly signal: AbortSignal;
  readonly onStep: (step: string) => void;
  readonly onNote: (note: string) => void;
  /** Called if the last list of pods fails. That list makes up for any earlier gap, because it has the counts of restarts. */
  readonly onBlindSpot: (reason: string) => void;
}

const POLL_INTERVAL_MS = 20;
const LIST_EVERY_MS = 1_000;

export class PodService {
  readonly #options: PodServiceOptions;
  readonly #labels: string;
  readonly #watch: PodWatch;
  /** UIDs of all pods that were ever assigned to a member. */
  readonly #taken = new Set<string>();
  /** The fixed pod name of each member of a StatefulSet. A replacement pod must have the same name. */
  readonly #podNames = new Map<PodMember, string>();
  #isFound = false;

  constructor(options: PodServiceOptions) {
    const { name, settings, access, clock, onNote } = options;
    this.#options = options;
    this.#labels = Object.entries(settings.labels)
      .map((label) => label.join('='))
      .join(',');
    this.#watch = new PodWatch({
      access,
      labelSelector: this.#labels,
      clock,
      onChange: (pod, isGone) => this.#changed(pod, isGone),
      onProblem: (problem) =>
        onNote(`exits and restarts of ${name} may have been missed: ${problem}. Check the restarts with \`kubectl get pods\``),
    });
  }

  get members(): readonly PodMember[] {
    return this.#options.members;
  }

  get readyWithinMs(): number {
    return this.#options.settings.readyWithin;
  }

  /** Assigns the service's pods to its members, and resolves when all are ready. @throws LaunchError or KubernetesError */
  async find(): Promise<void> {
    const { name, members, access, onStep } = this.#options;
    await this.#watch.start();
    const pods = this.#freePods();
    // If there are no pods, the namespace may not exist. The harness cannot check that, because a Role gives no permission to
    // read namespaces.
    const advice =
      pods.length === 0
        ? 'check the options `labels` and `namespace`, and that the namespace exists'
        : "set the service's `count` to the number of its pods, or correct its `labels`";
    if (pods.length !== members.length)
      throw new LaunchError(
        `${name} has ${pods.length} pods with the labels ${this.#labels} in the namespace ${access.namespace}, not ${members.length}: ${advice}`,
      );
    for (const pod of pods) this.#check(pod);
    this.#isFound = true;
    this.#assign(pods);
    const late = () => members.find(({ running }) => running?.isReady !== true);
    const first = late();
    if (first !== undefined) onStep(`waiting for ${first.id}: ${this.obstacleTo(first)}`);
    await this.until(() => late() === undefined, this.readyWithinMs);
    const member = late();
    if (member !== undefined)
      throw new LaunchError(
        `${member.id} is not ready after ${formatDuration(this.readyWithinMs)} (readyWithin): ${this.obstacleTo(member)}. ${WAIT_LONGER}`,
      );
  }

  /**
   * Resolves with false if `holds` is still false after `limitMs`.
   * @throws KubernetesError if the pods cannot be listed; LaunchError if the run is interrupted
   */
  async until(holds: () => boolean, limitMs: number): Promise<boolean> {
    const { name, clock, signal } = this.#options;
    // Also poll for new pods. If the watch has silently lost its connection, noticing that takes long, and would prolong the
    // fault.
    const stop = every(clock, LIST_EVERY_MS, () => {
      if (this.members.some(({ pod }) => pod === undefined)) void this.#watch.pollForNewPods();
    });
    await poll(clock, { intervalMs: POLL_INTERVAL_MS, timeoutMs: limitMs }, () => holds() || signal.aborted);
    stop();
    if (!holds() && signal.aborted) throw new LaunchError(`the run was interrupted while it waited for a pod of ${name}`);
    // List the pods again before giving up. The watch may have lost its connection and missed a change, and no member must be
    // blamed for that.
    if (!holds()) await this.#watch.refresh();
    return holds();
  }

  /** Says why a member is not ready. */
  obstacleTo({ pod }: PodMember): string {
    if (pod === undefined) return `the cluster has made no new pod with the labels ${this.#labels}`;
    for (const { name } of lastingContainers(pod)) {
      const { end, isReady: isServing, isRunning } = stateOf(pod, name);
      const logs = `kubectl logs ${nameOf(pod)} -c ${name}`;
      if (end !== undefined)
        return `the container ${name} ended with exit code ${end.exitCode}, and has not started again: ${logs}`;
      if (isRunning && !isServing) return `the container ${name} runs, but its probe does not pass: ${logs}`;
    }
    return obstacleTo(pod)?.reason ?? `its pod is ${pod.status?.phase ?? 'Pending'}: kubectl describe pod ${nameOf(pod)}`;
  }

  async metricsOf(member: PodMember, headers: Readonly<Record<string, string>>, signal: AbortSignal): Promise<Response> {
    const { access, settings } = this.#options;
    // Wait for pending events, so that a container's exit is recorded before the metrics of the restarted container.
    await member.told;
    const pod = member.running?.pod;
    const port = pod && metricsPortOf(pod, this.#containerOf(pod), settings.metricsPort);
    if (pod === undefined || port === undefined)
      throw new Error(
        pod ? "the pod has no port for metrics: set the service's option `metricsPort`" : 'the container is not running',
      );
    return getFromPod(access, { pod, port, path: settings.metrics ?? '' }, headers, signal);
  }

  /** Lists the pods a last time, for `limitMs` at most, and stops watching. Never rejects. */
  async stop(limitMs: number): Promise<void> {
    const { name, members, clock, onBlindSpot } = this.#options;
    const cancel = clock.schedule(limitMs, () => this.#watch.stop());
    if (this.#isFound)
      await this.#watch
        .refresh()
        .catch(() =>
          onBlindSpot(
            `exits and restarts of ${name} may have been missed: the API server did not respond at the end. Check the restarts with \`kubectl get pods\``,
          ),
        );
    cancel();
    this.#watch.stop();
    await Promise.all(members.map((member) => member.close()));
  }

  /**
   * Checks a pod against the service's options.
   * @throws LaunchError if the pod lacks the container or metrics port that the options name
   */
  #check(pod: V1Pod): void {
    const { name, settings } = this.#options;
    const { container = '', metrics, metricsPort } = settings;
    const names = lastingContainers(pod).map((each) => each.name);
    const own = containerOf(pod, name, settings.container);
    if (own === undefined)
      throw new LaunchError(
        `the pod ${nameOf(pod)} of ${name} has no container '${container}'${didYouMean(container, names)} (there are ${names.join(', ')}). Name one of them in the service's option \`container\``,
      );
    if (metrics !== undefined && metricsPortOf(pod, own, metricsPort) === undefined)
      throw new LaunchError(
        `the pod ${nameOf(pod)} of ${name} declares no port${metricsPort === undefined ? '' : ` '${metricsPort}'`}: give the number of its metrics' port in \`metricsPort\``,
      );
  }

  /**
   * Returns the member's container in a pod. Falls back to the default container, because a later pod may lack the container that
   * the options name.
   */
  #containerOf(pod: V1Pod): V1Container {
    const { name, settings } = this.#options;
    return containerOf(pod, name, settings.container) ?? containerOf(pod, name, undefined) ?? { name };
  }

  #changed(pod: V1Pod, isGone: boolean): void {
    if (!this.#isFound) return;
    this.members.find((member) => member.pod && uidOf(member.pod) === uidOf(pod))?.see(pod, isGone);
    // Ready pods come first, because in a rollout the ready pod is the one that replaced the deleted pod.
    this.#assign(this.#freePods().toSorted((a, b) => Number(isReady(b)) - Number(isReady(a))));
  }

  #assign(pods: readonly V1Pod[]): void {
    for (const member of this.members.filter(({ pod }) => pod === undefined)) {
      const ownName = this.#podNames.get(member);
      const pod = pods.find((each) => !this.#taken.has(uidOf(each)) && (ownName ?? nameOf(each)) === nameOf(each));
      if (pod === undefined) continue;
      this.#taken.add(uidOf(pod));
      if (pod.metadata?.ownerReferences?.some(({ kind }) => kind === 'StatefulSet')) this.#podNames.set(member, nameOf(pod));
      member.moveInto(pod, this.#containerOf(pod).name);
    }
  }

  /** Returns the pods that were never assigned to a member and are not ending, sorted by name. */
  #freePods(): V1Pod[] {
    const isOver = ({ metadata, status }: V1Pod) =>
      metadata?.deletionTimestamp !== undefined || status?.phase === 'Succeeded' || status?.phase === 'Failed';
    return this.#watch.pods
      .filter((pod) => !isOver(pod) && !this.#taken.has(uidOf(pod)))
      .toSorted((a, b) => nameOf(a).localeCompare(nameOf(b), 'en', { numeric: true }));
  }
}
