// Stops a member in a pod, waits until the cluster has restarted it, and reports what was observed.

import { known } from '../../../../runtime/assert.ts';
import type { Clock } from '../../../../runtime/clock.ts';
import { formatDuration } from '../../../../runtime/duration.ts';
import { errorMessage } from '../../../../runtime/error-message.ts';
import { type ApiAccess, KubernetesError } from './api/api-access.ts';
import { isRefusal } from './api/api-stream.ts';
import { deletePod, isBare } from './api/pod-deletion.ts';
import { nameOf, uidOf } from './api/pod-watch.ts';
import { FailedStartError, InterruptedStartError, LaunchError } from '../../running-system.ts';
import type { Killers } from './killers.ts';
import type { Life, PodMember } from './member.ts';
import type { PodService } from './service.ts';
import { hasVolumeOfItsPod, keptVolumes } from './volumes.ts';

export interface MemberControlOptions {
  readonly member: PodMember;
  readonly service: PodService;
  readonly access: ApiAccess;
  /** The helper pods that send SIGKILL. Undefined if a crash deletes the member's pod instead. */
  readonly killers: Killers | undefined;
  /** Whether a crash may fall back to deleting the pod if its container cannot be sent SIGKILL. */
  readonly mayDelete: boolean;
  readonly clock: Clock;
}

/** The shortest grace period after which the cluster still reports how a container ended. */
const SHORTEST_GRACE_SECONDS = 1;
const DEFAULT_GRACE_SECONDS = 30;
/** Time limit for the kubelet to report that a container has exited. */
const REPORT_MS = 30_000;
/** The kubelet delays a restart if the container had already restarted, and then ran for less than this. */
const BACK_OFF_RESET_MS = 600_000;
const LONGEST_BACK_OFF_MS = 300_000;

/** Record of the member's latest exit that a fault caused. */
interface Blow {
  readonly life: Life;
  readonly failedStarts: number;
  /** Whether the kubelet will delay the restart (CrashLoopBackOff). */
  isHeldBack: boolean;
  readonly seen: string[];
}

export class MemberControl {
  readonly #options: MemberControlOptions;
  #blow: Blow | undefined;
  /** Number of `restart` calls that are waiting. */
  #waits = 0;

  constructor(options: MemberControlOptions) {
    this.#options = options;
  }

  /**
   * Checks that the member can be crashed. Resolves with a warning if a crash will delete the pod instead of sending SIGKILL.
   * @throws LaunchError if no crash is possible
   */
  async prepareCrash(): Promise<string | undefined> {
    const { obstacle } = await this.#aimAt(this.#running());
    if (obstacle === undefined) return undefined;
    return `a crash of ${this.#options.member.id} deletes its pod, which gets SIGTERM first, because SIGKILL cannot be sent: ${obstacle}`;
  }

  async crash(): Promise<string> {
    const { member, clock } = this.#options;
    const life = this.#running();
    const { kill, obstacle } = await this.#aimAt(life);
    if (kill === undefined) {
      const why = obstacle === undefined ? '' : `. SIGKILL could not be sent: ${obstacle}`;
      return this.#end(life, SHORTEST_GRACE_SECONDS, async ({ seen }) => {
        await this.#delete(life, SHORTEST_GRACE_SECONDS);
        seen.push(`the pod ${nameOf(life.pod)} was deleted, which first asks ${member.id} to shut down${why}`);
      });
    }
    return this.#end(life, 0, async (blow) => {
      const { pod, container, state } = life;
      const processes = await kill();
      if (processes === 0) throw new LaunchError(`${member.id} had ended before it could be killed. Its log may say why`);
      blow.isHeldBack = state.life > 0 && clock.wallTime() - (state.startedMs ?? 0) < BACK_OFF_RESET_MS;
      const some = processes === 1 ? 'the only process' : `all ${processes} processes`;
      blow.seen.push(`${some} of the container ${container} in the pod ${nameOf(pod)} got SIGKILL, and no SIGTERM`);
    });
  }

  async shutDown(): Promise<string> {
    const life = this.#running();
    return this.#end(life, life.pod.spec?.terminationGracePeriodSeconds ?? DEFAULT_GRACE_SECONDS, () => this.#delete(life));
  }

  /** Waits until the cluster has restarted the member and it is ready. Rejects at the first start that fails. */
  async restart(): Promise<void> {
    const { member, service } = this.#options;
    const { failedStarts } = this.#blow ?? member;
    const limitMs = service.readyWithinMs + (await this.#backOffMs());
    const blow = this.#blow;
    const isBack = () => member.running?.isReady === true && member.running !== blow?.life;
    const isOver = () => isBack() || member.failedStarts > failedStarts || this.#blow !== blow;
    this.#waits++;
    if (!(await service.until(isOver, limitMs).finally(() => this.#waits--))) {
      const obstacle = service.obstacleTo(member);
      member.giveUp(obstacle);
      await member.told;
      throw new FailedStartError(`${member.id} is not ready after ${formatDuration(limitMs)}: ${obstacle}`);
    }
    await member.told;
    if (isBack()) return;
    if (member.failedStarts > failedStarts)
      throw new FailedStartError(`${member.id} ended before it was ready. Its log may say why`);
    throw new InterruptedStartError(
      `${member.id} was stopped by another fault before it was ready. Leave more time between the faults`,
    );
  }

  /** The member's name and a short reason why it is not ready, for the progress line. Undefined unless `restart` is waiting. */
  get awaited(): string | undefined {
    if (this.#waits === 0) return undefined;
    const { id, pod, running, life } = this.#options.member;
    const statuses = [...(pod?.status?.containerStatuses ?? []), ...(pod?.status?.initContainerStatuses ?? [])];
    const reason = statuses.find(({ name }) => name === life?.container)?.state?.waiting?.reason;
    // Predict CrashLoopBackOff, because the kubelet may report it only when the delay is nearly over.
    const isHeldBack = this.#blow?.isHeldBack === true && life === this.#blow.life;
    const state = running === undefined ? (reason ?? (isHeldBack ? 'CrashLoopBackOff' : 'not started')) : 'not ready';
    return `${id} (${pod === undefined ? 'no new pod' : state})`;
  }

  /** Observations of the latest exit that a fault caused. */
  get seenOfEnd(): readonly string[] {
    return this.#blow?.seen ?? [];
  }

  /** Describes where the member came back, and with which volumes. The text follows the member's name. */
  get seenOfReturn(): string {
    const [before, after] = [this.#blow?.life, this.#options.member.life];
    if (before === undefined || after === undefined) return 'is ready';
    const volumes = keptVolumes(before.pod, after.pod, after.container);
    const where = `${uidOf(before.pod) === uidOf(after.pod) ? 'its' : 'the new'} pod ${nameOf(after.pod)}`;
    if (volumes.length === 0) return `came back in ${where}, without the files that it wrote: no volume kept them`;
    return `came back in ${where}, on its ${volumes.length === 1 ? 'volume' : 'volumes'} ${volumes.join(', ')}`;
  }

  /** Checks that a controller would recreate the pod after a deletion. @throws LaunchError if nothing would replace the pod */
  refuseBarePod({ pod }: Life = this.#running(), because = ''): void {
    if (isBare(pod))
      throw new LaunchError(
        `the pod ${nameOf(pod)} is not deleted, because no controller such as a Deployment would make it again${because}. Run the pod in a Deployment or a StatefulSet`,
      );
  }

  #running(): Life {
    const { member, service } = this.#options;
    if (member.running === undefined) throw new LaunchError(`${member.id} does not run: ${service.obstacleTo(member)}`);
    return member.running;
  }

  /** Prepares a crash. If the result has no `kill`, the pod must be deleted. @throws LaunchError if neither is possible */
  async #aimAt(life: Life): Promise<{ readonly kill?: () => Promise<number>; readonly obstacle?: string }> {
    const { member, killers, mayDelete } = this.#options;
    const { restartPolicy = 'Always' } = life.pod.spec ?? {};
    if (killers === undefined) this.refuseBarePod(life);
    else if (restartPolicy === 'Never' && isBare(life.pod))
      throw new LaunchError(
        `${member.id} is not killed, because nothing would restart it: its pod has no controller, and its restartPolicy is Never. Run the pod in a Deployment or a StatefulSet`,
      );
    try {
      return killers === undefined ? {} : { kill: await killers.aimAt(life) };
    } catch (error) {
      const obstacle = errorMessage(error);
      if (!mayDelete) throw new LaunchError(`SIGKILL cannot be sent to ${member.id}: ${obstacle}`, { cause: error });
      this.refuseBarePod(life, `, and SIGKILL cannot be sent: ${obstacle}`);
      return { obstacle };
    }
  }

  async #end(life: Life, graceSeconds: number, act: (blow: Blow) => Promise<void>): Promise<string> {
    const { member, service } = this.#options;
    const blow: Blow = { life, failedStarts: member.failedStarts, isHeldBack: false, seen: [] };
    life.isEndExpected = true;
    try {
      await act(blow);
    } catch (error) {
      // If the request got no response, it may still take effect, so keep expecting the container's exit.
      life.isEndExpected = error instanceof KubernetesError && !isRefusal(error.cause);
      throw error;
    }
    this.#blow = blow;
    const limitMs = graceSeconds * 1_000 + REPORT_MS;
    if (!(await service.until(() => life.how !== undefined, limitMs)))
      throw new LaunchError(
        `Kubernetes has not reported the exit of ${member.id} after ${formatDuration(limitMs)}. Check its node with \`kubectl get nodes\``,
      );
    await member.told;
    return known(life.how, 'it has ended');
  }

  async #delete(life: Life, graceSeconds?: number): Promise<void> {
    this.refuseBarePod(life);
    await deletePod(this.#options.access, life.pod, graceSeconds);
  }

  /**
   * Returns how long the kubelet may still delay the restart. Each crash makes that delay longer. A new pod has no delay, so the
   * pod is replaced if that loses no data.
   */
  async #backOffMs(): Promise<number> {
    const { member, access } = this.#options;
    if (this.#blow?.isHeldBack !== true || member.life !== this.#blow.life || member.pod === undefined) return 0;
    const { life, seen } = this.#blow;
    const heldBack = `the kubelet delays the restart of ${member.id}, which had restarted before (CrashLoopBackOff)`;
    const isReplaced = !isBare(life.pod) && !hasVolumeOfItsPod(life.pod, life.container);
    if (isReplaced) await deletePod(access, life.pod);
    seen.push(isReplaced ? `${heldBack}, so its pod was deleted` : heldBack);
    return isReplaced ? (life.pod.spec?.terminationGracePeriodSeconds ?? DEFAULT_GRACE_SECONDS) * 1_000 : LONGEST_BACK_OFF_MS;
  }
}
