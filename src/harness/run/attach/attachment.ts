// The containers of one call of `attach`, with their switch, their faults and their runs.

import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type ContainerRuntimeClient, getContainerRuntimeClient } from 'testcontainers';
import { onAbort } from '../../../runtime/abort.ts';
import { discardFolder } from '../../../runtime/clean-up.ts';
import { systemClock as clock } from '../../../runtime/clock.ts';
import { freshSeed, Random } from '../../../runtime/random.ts';
import { makeTemporaryFolder } from '../../../runtime/temporary-folder.ts';
import { awaitAll } from '../../../runtime/wait.ts';
import { COUNTING_ONLY } from '../../faults/network/on-packets.ts';
import { INLINE_MODULE } from '../../scenario/valid-scenario.ts';
import { engineVariables } from '../../systems/docker/engine-choice.ts';
import { borrowNetwork } from '../../systems/found/borrowed-network.ts';
import { SHARED_SWITCH } from '../../systems/found/found-system.ts';
import { shareNetwork } from '../../systems/found/shared-network.ts';
import { Guard } from '../../systems/members/guard.ts';
import { PACKET_MECHANISMS } from '../../systems/network/packet-mechanisms.ts';
import { systemSchema } from '../../systems/registry.ts';
import { LaunchError } from '../../systems/running-system.ts';
import { run, type RunResult } from '../function/run-function.ts';
import type { AttachedContainers, AttachedRunOptions, AttachedScenario, AttachOptions } from './attach-types.ts';
import type { ContainerFault, Containers, InjectedFault, InjectOptions, Proof } from './attach-types.ts';
import { beginInjected, type FaultSite } from './injection.ts';
import { writeModule } from './inline-module.ts';
import { describeSystem, type NamedContainer, nameContainers, outlineSystem } from './named-containers.ts';
import { findRunningTest } from './running-test.ts';

/** The attachments of tests that have failed without disposing them. The next test that wants their containers does so. */
const abandoned = new Set<Attachment>();

export class Attachment implements AttachedContainers {
  readonly #site: FaultSite;
  readonly #cleanup: AsyncDisposableStack;
  /** For each fault and run that has not ended, a function that ends it. */
  readonly #enders = new Set<() => Promise<unknown>>();
  readonly #random = new Random(freshSeed());
  #faults = 0;
  #detached: Promise<void> | undefined;

  static async open(given: Containers, { signal }: AttachOptions): Promise<Attachment> {
    const test = findRunningTest();
    signal?.throwIfAborted();
    const engine = await findEngine();
    const containers = await nameContainers(engine, given);
    for (const other of abandoned) if (other.#sharesAny(containers)) await other.detach();
    await using cleanup = new AsyncDisposableStack();
    const folder = cleanup.adopt(makeTemporaryFolder('attach'), discardFolder);
    const guard = cleanup.adopt(new Guard(engineVariables(engine)), (each) => each.close());
    const network = await borrowNetwork({
      engine,
      containers: new Map(containers.map(({ member, id }) => [member, id])),
      faults: COUNTING_ONLY,
      laterMechanisms: PACKET_MECHANISMS.map(({ name }) => name),
      seed: freshSeed(),
      logFolder: folder,
      clock,
      guard,
      signal,
      // The next command to the switch rejects.
      report: () => {},
    });
    cleanup.defer(() => network.stop());
    const system = systemSchema.parse(outlineSystem(containers));
    signal?.throwIfAborted();
    const made = new Attachment({ engine, containers, system, network, guard, folder }, cleanup.move());
    if (signal !== undefined) made.#cleanup.defer(onAbort(signal, () => void made.detach().catch(() => {})));
    if (test?.signal.aborted === true) abandoned.add(made);
    else test?.onFailure(async () => made.#detached ?? abandoned.add(made));
    return made;
  }

  private constructor(site: FaultSite, cleanup: AsyncDisposableStack) {
    this.#site = site;
    this.#cleanup = cleanup;
  }

  async inject(fault: ContainerFault, { signal }: InjectOptions = {}): Promise<InjectedFault> {
    this.#assertAttached('inject');
    signal?.throwIfAborted();
    const begun = beginInjected(fault, this.#site, this.#random.fork(String(++this.#faults)));
    let healed: Promise<Proof> | undefined;
    const heal = (): Promise<Proof> => (healed ??= begun.then((end) => end()).finally(forget));
    // A fault that did not begin has nothing to heal, and its error belongs to the caller of `inject`.
    const forget = this.#track(() => begun.then(heal, () => {}), signal);
    await begun.catch((error: unknown) => {
      forget();
      throw error;
    });
    if (healed !== undefined)
      throw new LaunchError('the fault was healed at once, because its test or its system has ended', { cause: await healed });
    return { heal, [Symbol.asyncDispose]: async () => void (await heal()) };
  }

  async run(scenario: AttachedScenario | string | URL, { signal, ...options }: AttachedRunOptions = {}): Promise<RunResult> {
    this.#assertAttached('run');
    signal?.throwIfAborted();
    const stop = new AbortController();
    const result = this.#run(scenario, { ...options, signal: stop.signal });
    const end = async (): Promise<void> => {
      stop.abort(signal?.reason);
      await result.catch(() => {});
    };
    return result.finally(this.#track(end, signal));
  }

  detach(): Promise<void> {
    this.#detached ??= (async () => {
      await using _cleanup = this.#cleanup;
      await awaitAll([...this.#enders].map((end) => end()));
    })().finally(() => abandoned.delete(this));
    return this.#detached;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.detach();
  }

  async #run(
    scenario: AttachedScenario | string | URL,
    { ports, metrics, metricsPort, env, ...options }: AttachedRunOptions,
  ): Promise<RunResult> {
    const { engine, containers, network } = this.#site;
    const system = await describeSystem(engine, containers, { ports, metrics, metricsPort });
    await using cleanup = new AsyncDisposableStack();
    const folder = cleanup.adopt(makeTemporaryFolder('attach'), discardFolder);
    const socket = join(folder, 'switch');
    cleanup.use(
      await shareNetwork(
        network,
        containers.map(({ member }) => member),
        socket,
      ),
    );
    // The run keeps the ports of the containers that it restarts, but only while it lasts.
    cleanup.defer(async () => void (await Promise.allSettled(containers.map(({ keptPorts }) => keptPorts.restore(clock)))));
    const isFile = typeof scenario === 'string' || scenario instanceof URL;
    const file = isFile ? scenario : join(folder, INLINE_MODULE);
    if (!isFile)
      await writeFile(
        file,
        writeModule({ name: 'attached', description: 'A load on the containers of a test.', ...scenario, system }),
      );
    return await run(file, { ...options, system, env: { ...engineVariables(engine), ...env, [SHARED_SWITCH]: socket } });
  }

  /** Calls `end` when the system is detached, `signal` is aborted, or the test fails. Returns a function that cancels that. */
  #track(end: () => Promise<unknown>, signal: AbortSignal | undefined): () => void {
    const test = findRunningTest();
    const signals = [signal, test?.signal].filter((each) => each !== undefined);
    const cancels = signals.map((each) => onAbort(each, () => void end().catch(() => {})));
    this.#enders.add(end);
    test?.onFailure(async () => this.#enders.has(end) && end());
    return () => {
      this.#enders.delete(end);
      for (const cancel of cancels) cancel();
    };
  }

  #sharesAny(containers: readonly NamedContainer[]): boolean {
    return this.#site.containers.some(({ id }) => containers.some((other) => other.id === id));
  }

  #assertAttached(method: string): void {
    if (this.#detached !== undefined)
      throw new LaunchError(`${method}() was called after the system had been disposed. Call attach() again`);
  }
}

/** Returns the engine of the test's containers. It is a copy, because the harness changes the `info` of its client. */
async function findEngine(): Promise<ContainerRuntimeClient> {
  const { info, compose, container, image, network } = await getContainerRuntimeClient();
  return { info: structuredClone(info), compose, container, image, network };
}
