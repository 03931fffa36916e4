// Manages the pods that carry out crashes: one on each node that runs a targeted member.

import type { Clock } from '../../../../runtime/clock.ts';
import { errorMessage } from '../../../../runtime/error-message.ts';
import { CRASH_BY_DELETION } from '../../remedies.ts';
import { type ApiAccess, isNotFound, KubernetesError } from './api/api-access.ts';
import { lastingContainers } from './api/container-state.ts';
import { NodeKiller, NoShellError, type Shell } from './api/node-killer.ts';
import { lackOfPermissions } from './api/permissions.ts';
import type { Life } from './member.ts';

export interface KillersOptions {
  /** API access to the namespace of the killer pods. */
  readonly access: ApiAccess;
  /** Image of the killer pods. Default: the image of the targeted member. */
  readonly image: string | undefined;
  readonly clock: Clock;
  readonly signal: AbortSignal;
}

const PERMISSIONS = ['create pods', 'get pods', 'delete pods', 'create pods/attach', 'get pods/attach'].map((each) => {
  const [verb = '', resource = ''] = each.split(' ');
  return { verb, resource, purpose: 'SIGKILL' };
});
/**
 * Sets of node folders to mount so that the killer pod has a shell, in the order in which they are tried. /lib64 comes last: only
 * x86 nodes have that folder, and the container runtime would create it on other nodes.
 */
const FOLDERS_OF_SHELLS = [[], ['/usr', '/bin', '/lib'], ['/usr', '/bin', '/lib', '/lib64']];

export class Killers {
  readonly #options: KillersOptions;
  readonly #byNode = new Map<string, Promise<NodeKiller>>();
  readonly #started: NodeKiller[] = [];
  readonly #closed = new AbortController();
  #lack: Promise<string | undefined> | undefined;

  constructor(options: KillersOptions) {
    this.#options = options;
  }

  /**
   * Checks that a container can be killed, and returns a function that kills the container and resolves with the number of killed
   * processes.
   * @throws KubernetesError that says why it cannot be killed
   */
  async aimAt(life: Life): Promise<() => Promise<number>> {
    const [node, id = ''] = [life.pod.spec?.nodeName, life.state.id];
    const lack = await (this.#lack ??= lackOfPermissions(this.#options.access, PERMISSIONS));
    if (lack !== undefined) throw new KubernetesError(lack);
    if (node === undefined || !/^[\da-f]{32,}$/.test(id))
      throw new KubernetesError("the pod's status lacks its node name or container ID. Run again when the pod is running");
    const killer = await this.#killerOn(node, life);
    if ((await killer.signal('0', id)) === 0)
      throw new KubernetesError(
        `the container's processes cannot be signalled from the node ${node}, as in a sandbox such as gVisor. ${CRASH_BY_DELETION}`,
      );
    return () => killer.signal('KILL', id);
  }

  /** Removes the killer pods. Resolves with a message for each that could not be removed. */
  async close(): Promise<string[]> {
    this.#closed.abort();
    await Promise.allSettled(this.#byNode.values());
    const removed = this.#started.splice(0).map((killer) =>
      killer.remove().then(
        () => [],
        (error: Error) => (isNotFound(error.cause) ? [] : [errorMessage(error)]),
      ),
    );
    return (await Promise.all(removed)).flat();
  }

  /**
   * Returns the killer pod (the helper that sends SIGKILL) on a node. A killer pod that could not start is not retried. A
   * disconnected killer pod is replaced.
   */
  #killerOn(node: string, life: Life): Promise<NodeKiller> {
    const earlier = this.#byNode.get(node) ?? Promise.resolve(undefined);
    const killer = earlier.then((each) => (each?.isConnected === true ? each : this.#start(node, life)));
    this.#byNode.set(node, killer);
    return killer;
  }

  async #start(node: string, life: Life): Promise<NodeKiller> {
    const { access, clock } = this.#options;
    const signal = AbortSignal.any([this.#options.signal, this.#closed.signal]);
    const pullSecrets = life.pod.spec?.imagePullSecrets ?? [];
    let failure: unknown;
    for (const shell of this.#shellsFor(life)) {
      signal.throwIfAborted();
      try {
        const killer = await NodeKiller.start(access, { ...shell, node, pullSecrets }, clock, signal);
        this.#started.push(killer);
        return killer;
      } catch (error) {
        if (!(error instanceof NoShellError)) throw error;
        failure = error;
      }
    }
    throw new KubernetesError(
      `the pod that sends SIGKILL has no working /bin/sh on ${node}: name an image that has one in \`crash.image\``,
      { cause: failure },
    );
  }

  /**
   * Returns the shells to try. By default the shell comes from the target's image, which is already on the node, so nothing is
   * pulled.
   */
  #shellsFor({ pod, container }: Life): Shell[] {
    if (this.#options.image !== undefined) return [{ image: this.#options.image, ofNode: [] }];
    const image = lastingContainers(pod).find(({ name }) => name === container)?.image ?? '';
    return FOLDERS_OF_SHELLS.map((ofNode) => ({ image, ofNode }));
  }
}
