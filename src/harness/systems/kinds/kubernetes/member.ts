// One member of a system in a Kubernetes cluster. After an exit, the cluster restarts its container in the same pod or in another
// pod. This class turns the changes of those pods into events and a log.

import type { V1Pod } from '@kubernetes/client-node';
import { known } from '../../../../runtime/assert.ts';
import type { Clock } from '../../../../runtime/clock.ts';
import { errorMessage } from '../../../../runtime/error-message.ts';
import type { ApiAccess } from './api/api-access.ts';
import { type ContainerEnd, type ContainerState, lastingContainers, stateOf } from './api/container-state.ts';
import { isReady } from './api/pod-state.ts';
import { nameOf } from './api/pod-watch.ts';
import { LogFile, sayCut } from '../../members/log-file.ts';
import { stamped } from '../../members/log-time.ts';
import { LastLines } from '../../members/output-lines.ts';
import type { SeenMember } from '../../members/seen-member.ts';
import { endingOf, endOfExitCode } from '../../members/process-handle.ts';
import type { Happening, SystemEvent } from '../../running-system.ts';
import { ContainerLog } from './container-log.ts';

export interface PodMemberOptions {
  readonly id: string;
  readonly access: ApiAccess;
  readonly logFile: string;
  readonly readsLogs: boolean;
  readonly clock: Clock;
  readonly onEvent: (event: SystemEvent) => void;
  readonly onNote: (note: string) => void;
}

/** One run of the member's container, from start to exit. */
export interface Life {
  /** The pod as it was when the container started. */
  readonly pod: V1Pod;
  readonly container: string;
  readonly state: ContainerState;
  /** Whether the container has become ready since this start. */
  isReady: boolean;
  /** Whether the harness is stopping the container, so that its exit is expected. */
  isEndExpected: boolean;
  /** How the container exited. Undefined while it runs. */
  how?: string;
  readonly ended: PromiseWithResolvers<string>;
}

interface Home {
  pod: V1Pod;
  readonly container: string;
  readonly log: ContainerLog | undefined;
  /**
   * The restart count of the next container run whose exit is awaited. The exits of all earlier runs in this pod have been seen.
   */
  nextLife: number;
}

export class PodMember implements SeenMember {
  readonly id: string;
  readonly logFile: string;
  readonly family = undefined;
  readonly usage = undefined;
  /** The latest run of the member's container, which may have ended. */
  life: Life | undefined;
  /** Number of times that the container exited by itself before it was ready. */
  failedStarts = 0;
  readonly #options: PodMemberOptions;
  readonly #log: LogFile;
  readonly #attachedMs: number;
  #home: Home | undefined;
  #outputTail = new LastLines();
  #hasServed = false;
  /** Queue of events. Each event waits for the log lines that were printed before it. */
  #told: Promise<void> = Promise.resolve();

  constructor(options: PodMemberOptions) {
    this.id = options.id;
    this.logFile = options.logFile;
    this.#options = options;
    this.#attachedMs = options.clock.wallTime();
    const onCut = (note: string): void => {
      sayCut(note);
      this.#tell(() => ({ type: 'log-cut', note }));
    };
    this.#log = new LogFile(options.logFile, { onCut });
  }

  /** The member's pod. Undefined while the member waits for a new one. */
  get pod(): V1Pod | undefined {
    return this.#home?.pod;
  }

  /** The current run of the member's container. Undefined if the container is not running. */
  get running(): Life | undefined {
    return this.life?.how === undefined ? this.life : undefined;
  }

  /** Resolves when all pending events have been reported. */
  get told(): Promise<void> {
    return this.#told;
  }

  moveInto(pod: V1Pod, container: string): void {
    const { access, clock, readsLogs, onNote } = this.#options;
    const log = new ContainerLog({
      access,
      pod: nameOf(pod),
      container,
      sinceMs: this.#attachedMs,
      clock,
      onLine: (line, wallMs) => {
        this.#outputTail.add(line);
        this.#log.write(stamped(line, wallMs));
      },
      onProblem: (error) =>
        onNote(`the log of ${this.id} may lack lines: ${errorMessage(error)}. \`kubectl logs\` may still have them`),
    });
    this.#home = {
      pod,
      container,
      log: readsLogs ? log : undefined,
      nextLife: this.#hasServed ? 0 : stateOf(pod, container).life,
    };
    this.#log.write(stamped(`${this.id} is the container ${container} of the pod ${nameOf(pod)}`, clock.wallTime()));
    this.see(pod, false);
  }

  /** Receives every state of the member's pod. */
  see(pod: V1Pod, isGone: boolean): void {
    const home = known(this.#home, 'only the member of a pod sees it');
    this.#noteSidecars(home, pod);
    home.pod = pod;
    const state = stateOf(pod, home.container);
    // Watch events can be missed or merged, so the container may have started and exited between two states.
    if (home.nextLife < state.life - 1 && this.running) this.#end(home, undefined);
    if (home.nextLife < state.life) this.#end(home, state.previousEnd, 'previous');
    home.nextLife = Math.max(home.nextLife, state.life);
    if (home.nextLife === state.life && state.end !== undefined) {
      this.#end(home, state.end, 'latest');
      home.nextLife++;
    }
    const isOver = isGone || pod.status?.phase === 'Failed' || pod.status?.phase === 'Succeeded';
    if (isOver && this.running) this.#end(home, { exitCode: undefined, reason: isGone ? 'Gone' : pod.status?.reason }, 'latest');
    if (!isOver && home.nextLife === state.life && state.isRunning) this.#live(home, state);
    if (isOver || (pod.metadata?.deletionTimestamp !== undefined && !this.running)) this.#home = undefined;
  }

  /** Reports that the member was not ready in time. It may still come back. */
  giveUp(obstacle: string): void {
    this.#tell(() => {
      const outputTail = [this.#outputTail.text, obstacle].filter(Boolean).join('\n');
      return { type: 'exited', expected: true, how: 'not ready in time', failedStart: 'late', outputTail };
    });
  }

  /** Finishes and closes the log. Call this when no more pod states will arrive. */
  async close(): Promise<void> {
    await this.#told;
    if (this.running) await this.#home?.log?.finish('latest');
    await this.#log.close();
  }

  #begin({ pod, container }: Home, state: ContainerState): Life {
    return (this.life = { pod, container, state, isReady: false, isEndExpected: false, ended: Promise.withResolvers() });
  }

  #live(home: Home, state: ContainerState): void {
    if (!this.running) this.#told = this.#told.then(() => home.log?.follow());
    const life = this.running ?? this.#begin(home, state);
    if (life.isReady || !state.isReady || !isReady(home.pod)) return;
    life.isReady = true;
    this.#hasServed = true;
    this.#tell(() => ({ type: 'started' }));
  }

  /**
   * Records and reports an exit of the member's container.
   * @param logged which of the pod's logs belongs to the run that ended, if that log still exists
   */
  #end(home: Home, end: ContainerEnd | undefined, logged?: 'latest' | 'previous'): void {
    const { pod, container, log } = home;
    const life = this.running ?? this.#begin(home, stateOf(pod, container));
    // An exit by a rollout or `kubectl delete` is not blamed on the member. An eviction may be blamed on the member.
    const isDeleted =
      (pod.metadata?.deletionTimestamp !== undefined || end?.reason === 'Gone') && pod.status?.reason !== 'Evicted';
    const expected = life.isEndExpected || isDeleted;
    const how = (life.how = wordsFor(end, expected));
    life.ended.resolve(how);
    if (logged) this.#told = this.#told.then(() => log?.finish(logged));
    // Do not report an exit that happens before the run has first seen the member ready.
    if (!this.#hasServed) return;
    if (isDeleted && !life.isEndExpected)
      this.#options.onNote(
        `the pod ${nameOf(pod)} of ${this.id} was deleted by something other than a fault on it (${how}). \`kubectl get events\` in its namespace may say why`,
      );
    const isFailedStart = !life.isReady && !expected;
    if (isFailedStart) this.failedStarts++;
    this.#tell(() => {
      const outputTail =
        this.#outputTail.text || `no output was captured: try kubectl logs --previous ${nameOf(pod)} -c ${container}`;
      this.#outputTail = new LastLines();
      return { type: 'exited', expected, how, ...(isFailedStart && { failedStart: 'ended' }), ...(!expected && { outputTail }) };
    });
  }

  #noteSidecars(before: Home, pod: V1Pod): void {
    for (const { name } of lastingContainers(pod))
      if (this.#hasServed && name !== before.container && stateOf(pod, name).life > stateOf(before.pod, name).life)
        this.#options.onNote(
          `the sidecar ${name} of ${this.id} restarted, in the pod ${nameOf(pod)}. To see why, try kubectl logs --previous ${nameOf(pod)} -c ${name}`,
        );
  }

  #tell(what: () => Happening): void {
    const wallMs = this.#options.clock.wallTime();
    this.#told = this.#told.then(() => this.#options.onEvent({ ...what(), member: this.id, wallMs }));
  }
}

const REMARKS: Readonly<Record<string, string>> = {
  OOMKilled: 'out of memory: its memory limit is too low',
  Evicted: 'its pod was evicted',
  Gone: 'its pod is gone, and the cluster did not report an exit code',
};

function wordsFor(end: ContainerEnd | undefined, isExpected: boolean): string {
  const ended = end?.exitCode === undefined ? { code: null, signal: null } : endOfExitCode(end.exitCode);
  // An expected exit by SIGTERM counts as a clean shutdown, because many programs do not handle that signal.
  if (isExpected && ended.signal === 'SIGTERM') return 'in good order, by SIGTERM';
  const remark = REMARKS[end?.reason ?? ''];
  return endingOf({ ...ended, ...(remark !== undefined && { remark }) });
}
