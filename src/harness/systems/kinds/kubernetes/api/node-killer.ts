// Sends SIGKILL to containers, from a pod on their node. The Kubernetes API cannot do that: a deleted pod gets SIGTERM first,
// even with a grace period of 0. Process 1 of a container also ignores SIGKILL from inside, which rules out `exec` and ephemeral
// containers. Only a process that sees the node's processes (hostPID) can kill the container.

import { createInterface } from 'node:readline';
import { PassThrough } from 'node:stream';
import { Attach, CoreV1Api, type V1Pod } from '@kubernetes/client-node';
import { assert } from '../../../../../runtime/assert.ts';
import { type Clock, every } from '../../../../../runtime/clock.ts';
import { formatDuration } from '../../../../../runtime/duration.ts';
import { poll } from '../../../../../runtime/wait.ts';
import { CRASH_BY_DELETION } from '../../../remedies.ts';
import { type ApiAccess, answered, KubernetesError } from './api-access.ts';
import { deletePod } from './pod-deletion.ts';
import { nameOf } from './pod-watch.ts';

/** Where the killer pod gets its `sh` from: the image, or folders of the node. */
export interface Shell {
  readonly image: string;
  /** Folders of the node that are mounted read-only, for an image without a shell. */
  readonly ofNode: readonly string[];
}

export interface KillerPlan extends Shell {
  readonly node: string;
  readonly pullSecrets: readonly { readonly name?: string }[];
}

/**
 * The killer pod's script. It reads lines 'SIGNAL CONTAINER', and prints for each line the number of processes that got the
 * signal. It uses only shell built-ins. The processes are stopped first, so that no process can react to another one's death.
 * They are counted at that step, because the kernel kills the others as soon as the container's process 1 dies.
 * CRI-O's monitor, conmon, is skipped: it has the container's id in its cgroup too.
 */
const SCRIPT = `while read -r signal id; do
  pids= count=0
  [ -z "$id" ] || for process in /proc/[0-9]*; do
    while read -r line; do
      case $line in *conmon*) ;; *"$id"*) pids="$pids \${process#/proc/}"; break ;; esac
    done <"$process/cgroup"
  done
  [ "$signal" != KILL ] || signal=STOP
  for pid in $pids; do kill -s "$signal" "$pid" && count=$((count + 1)); done
  [ "$signal" != STOP ] || kill -s KILL $pids
  echo "$count"
done 2>/dev/null`;

const CONTAINER = 'killer';
const START_MS = 60_000;
const POLL_INTERVAL_MS = 200;
/** Keep-alive interval, because load balancers close idle connections. */
const KEEP_ALIVE_MS = 20_000;
/**
 * Maximum lifetime of a killer pod (the helper that sends SIGKILL). Normally the pod ends when its input closes. This limit ends
 * the pod if the run dies before connecting to it.
 */
const LONGEST_LIFE_SECONDS = 3_600;

export function killerPodOf({ node, image, ofNode, pullSecrets }: KillerPlan): V1Pod {
  const folders = ofNode.map((path) => ({ name: path.slice(1), path }));
  return {
    metadata: {
      generateName: 'windtunnel-killer-',
      labels: { 'app.kubernetes.io/managed-by': 'windtunnel', 'sidecar.istio.io/inject': 'false' },
      annotations: { 'linkerd.io/inject': 'disabled' },
    },
    spec: {
      nodeName: node,
      hostPID: true,
      restartPolicy: 'Never',
      activeDeadlineSeconds: LONGEST_LIFE_SECONDS,
      automountServiceAccountToken: false,
      enableServiceLinks: false,
      tolerations: [{ operator: 'Exists' }],
      imagePullSecrets: [...pullSecrets],
      volumes: folders.map(({ name, path }) => ({ name, hostPath: { path } })),
      containers: [
        {
          name: CONTAINER,
          image,
          imagePullPolicy: 'IfNotPresent',
          command: ['/bin/sh', '-c', SCRIPT],
          workingDir: '/',
          stdin: true,
          stdinOnce: true,
          volumeMounts: folders.map(({ name, path }) => ({ name, mountPath: path, readOnly: true })),
          resources: { requests: { cpu: '1m', memory: '8Mi' }, limits: { cpu: '1', memory: '64Mi' } },
          securityContext: {
            runAsUser: 0,
            allowPrivilegeEscalation: false,
            readOnlyRootFilesystem: true,
            capabilities: { drop: ['ALL'], add: ['KILL'] },
          },
        },
      ],
    },
  };
}

/** The killer pod's container did not run. Starting it with another `Shell` may succeed. */
export class NoShellError extends KubernetesError {}

export class NodeKiller {
  readonly #access: ApiAccess;
  readonly #pod: V1Pod;
  readonly #input = new PassThrough();
  /** The requests that wait for a response, in order. */
  readonly #asked: PromiseWithResolvers<number>[] = [];
  #disconnect: (() => void) | undefined;

  private constructor(access: ApiAccess, pod: V1Pod) {
    this.#access = access;
    this.#pod = pod;
  }

  /** Starts a killer pod on the node, and connects to it. @throws KubernetesError; the pod is then removed */
  static async start(access: ApiAccess, plan: KillerPlan, clock: Clock, signal: AbortSignal): Promise<NodeKiller> {
    const made = access.config
      .makeApiClient(CoreV1Api)
      .createNamespacedPod({ namespace: access.namespace, body: killerPodOf(plan) });
    const killer = new NodeKiller(access, await answered(access, `make a pod with hostPID on ${plan.node}`, made));
    try {
      await killer.#runs(clock, signal);
      await killer.#connect(clock);
      return killer;
    } catch (error) {
      await killer.remove().catch(() => {});
      throw error;
    }
  }

  get isConnected(): boolean {
    return this.#disconnect !== undefined;
  }

  /**
   * Sends a signal to all processes of a container, and resolves with their number. Signal '0' only tests that they can be
   * reached.
   * @throws KubernetesError; the signal may have been sent even so
   */
  signal(signal: 'KILL' | '0', containerId: string): Promise<number> {
    // The script matches the ID as a substring, so a shortened ID could match other containers.
    assert(/^[\da-f]{32,}$/.test(containerId), `a container's id is long and hexadecimal: ${containerId}`);
    return this.#ask(`${signal} ${containerId}`);
  }

  /** Deletes the killer pod. @throws KubernetesError */
  async remove(): Promise<void> {
    this.#disconnect?.();
    // No grace period is needed: a shell that has lost its input has nothing to finish.
    await deletePod(this.#access, this.#pod, 0);
  }

  async #runs(clock: Clock, signal: AbortSignal): Promise<void> {
    const [access, name] = [this.#access, nameOf(this.#pod)];
    const isRunning = await poll(clock, { intervalMs: POLL_INTERVAL_MS, timeoutMs: START_MS, signal }, async () => {
      const read = access.config.makeApiClient(CoreV1Api).readNamespacedPod({ name, namespace: access.namespace });
      const { status } = await answered(access, `ask for the pod ${name}`, read);
      const { running, terminated, waiting } = status?.containerStatuses?.find((each) => each.name === CONTAINER)?.state ?? {};
      if (running !== undefined) return true;
      if (terminated !== undefined)
        throw new NoShellError(
          `the pod that sends SIGKILL found no working /bin/sh in its image or on its node: name an image that has one in \`crash.image\``,
        );
      if (status?.phase === 'Failed')
        throw new KubernetesError(`the pod ${name} failed: ${status.message}. ${CRASH_BY_DELETION}`);
      if (/Err|BackOff|Invalid/.test(waiting?.reason ?? ''))
        throw new KubernetesError(
          `the pod ${name} cannot start: ${waiting?.message}. Name an image that the node can pull in \`crash.image\``,
        );
      return false;
    });
    if (!isRunning)
      throw new KubernetesError(`the pod ${name} is still not running after ${formatDuration(START_MS)}. ${CRASH_BY_DELETION}`);
  }

  async #connect(clock: Clock): Promise<void> {
    const [access, name, output] = [this.#access, nameOf(this.#pod), new PassThrough()];
    const attached = new Attach(access.config).attach(access.namespace, name, CONTAINER, output, null, this.#input, false);
    const socket = await answered(access, `attach to the pod ${name}`, attached);
    const stop = every(clock, KEEP_ALIVE_MS, () => void this.#ask('0').catch(() => {}));
    this.#disconnect = () => {
      this.#disconnect = undefined;
      stop();
      socket.terminate();
      for (const { reject } of this.#asked.splice(0))
        reject(new KubernetesError(`the pod ${name} did not respond. ${CRASH_BY_DELETION}`));
    };
    socket.on('close', () => this.#disconnect?.());
    createInterface(output).on('line', (line) => this.#asked.shift()?.resolve(Number(line)));
    // Send a test command to check that the shell works. A running container does not prove that, because a shell that cannot
    // load its libraries still runs for a moment.
    await this.#ask('0').catch((error: Error) => Promise.reject(new NoShellError(error.message)));
  }

  #ask(line: string): Promise<number> {
    if (!this.isConnected)
      return Promise.reject(new KubernetesError(`the connection to the pod ${nameOf(this.#pod)} is lost. ${CRASH_BY_DELETION}`));
    const answer = Promise.withResolvers<number>();
    const { signal, met } = this.#access.config.deadline();
    signal.addEventListener('abort', () => this.#disconnect?.());
    this.#asked.push(answer);
    this.#input.write(`${line}\n`);
    return answer.promise.finally(met);
  }
}
