// The ProcessHandle of a container.

import { addAbortSignal, PassThrough, type Readable, type Writable } from 'node:stream';
import { json } from 'node:stream/consumers';
import { finished, pipeline } from 'node:stream/promises';
import { promisify } from 'node:util';
import { type ContainerRuntimeClient, GenericContainer, type WaitStrategy } from 'testcontainers';
import { errorMessage } from '../../../runtime/error-message.ts';
import { LaunchError } from '../running-system.ts';
import type { PausedProcess } from '../members/process-pause.ts';
import type { UsageStream } from '../members/seen-member.ts';
import { type ProcessEnd, endOfExitCode, type ProcessHandle } from '../members/process-handle.ts';
import { CHECK_ENGINE } from '../remedies.ts';
import { containerUsage } from './container-usage.ts';
import { readContainerEnvironments } from './container-environments.ts';
import { HOST_ALIAS } from './engine-place.ts';

export interface ContainerPlan {
  readonly image: string;
  readonly name: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly network: string;
  /** Host name in the network. */
  readonly alias: string;
  /** Arguments of `windtunnel`. */
  readonly args: readonly string[];
  readonly environment: Readonly<Record<string, string>>;
  readonly ports: readonly PublishedPort[];
  /** Host address to which the published ports are bound. See `EnginePlace`. */
  readonly bindAddress: string;
  /** Name of the volume to mount on /data. */
  readonly volume?: string;
  readonly limits: ContainerLimits;
  /** The address of `HOST_ALIAS` in the container: an IP address, or 'host-gateway'. */
  readonly hostAddress: string;
  /** Parent cgroup of the container. Undefined leaves the choice to the engine. See `controlGroupOf`. */
  readonly controlGroup: string | undefined;
}

/** A port inside a container, and the port of the engine's machine that leads to it. */
export interface PublishedPort {
  readonly inside: number;
  readonly outside: number;
}

export function portBindings(ports: readonly PublishedPort[], bindAddress: string): Record<string, unknown> {
  return Object.fromEntries(
    ports.map(({ inside, outside }) => [`${inside}/tcp`, [{ HostIp: bindAddress, HostPort: String(outside) }]]),
  );
}

export interface ContainerLimits {
  /** Number of cores, > 0. */
  readonly cpus?: number | undefined;
  /** Memory limit in bytes. */
  readonly memory?: number | undefined;
}

type Engine = ContainerRuntimeClient;
type Inspected = Awaited<ReturnType<Engine['container']['inspect']>>;
type WaitCondition = 'next-exit' | 'not-running';

const MAX_PAUSES = 5;

export type Afterwards = 'is removed' | 'stays';

export class ContainerHandle implements ProcessHandle {
  readonly #engine: Engine;
  readonly #id: string;
  readonly #left = new AbortController();
  /** Resolves when the engine has begun to wait for the exit, or has refused to. */
  readonly #waitAccepted: Promise<unknown>;
  #wasSignalled = false;
  /** Known when `ended` has resolved. */
  #hasRun = false;
  readonly stdin: Writable;
  readonly stdout = new PassThrough();
  readonly stderr = new PassThrough();
  readonly ended: Promise<ProcessEnd>;
  readonly usage: UsageStream;

  /** Starts a container, and resolves when it runs. Its output is buffered until it is read. @throws LaunchError */
  static async start(
    engine: Engine,
    container: GenericContainer,
    { name, afterwards }: { readonly name: string; readonly afterwards: Afterwards },
  ): Promise<ContainerHandle> {
    const made = Promise.withResolvers<ContainerHandle>();
    // Testcontainers calls `containerCreated` before the container runs, so no output is missed.
    let created: string | undefined;
    const containerCreated = async (id: string) => {
      created = id;
      made.resolve(await ContainerHandle.#attach(engine, id, afterwards));
    };
    const started = Object.assign(container, { containerCreated }).start();
    // A container that exits at once gets no ports, and Testcontainers fails. Report the container's exit instead of that
    // failure, because the container's output explains more. A container that never ran also ends, when Testcontainers removes
    // it. Only the failure has the reason then.
    const gone = made.promise.then(async (handle) => {
      await handle.ended;
      if (!handle.#hasRun) await started;
    });
    gone.catch(() => {});
    try {
      await Promise.race([started, gone]);
    } catch (error) {
      // The engine removes a container only when it exits. A container that never ran must therefore be removed here.
      if (created !== undefined && afterwards === 'is removed')
        await engine.container
          .getById(created)
          .remove({ force: true, v: true })
          .catch(() => {});
      throw new LaunchError(`the container ${name} could not be started: ${errorMessage(error)}`, { cause: error });
    }
    started.catch(() => {});
    return made.promise;
  }

  /**
   * Attaches to an existing container, and starts it if necessary. It is not removed on exit. Its
   * output from now on is kept until it is read.
   * @throws LaunchError
   */
  static async join(engine: Engine, id: string): Promise<ContainerHandle> {
    try {
      const { State: state, Config: config } = await engine.container.getById(id).inspect();
      // Stdin is not attached, because a container of `docker run -i` ends when an attached input closes.
      const handle = await ContainerHandle.#attach(engine, id, 'stays', { hasInput: false, hasTerminal: config.Tty });
      if (!state.Running) await engine.container.getById(id).start();
      return handle;
    } catch (error) {
      throw new LaunchError(`cannot attach to the container ${id.slice(0, 12)}: ${errorMessage(error)}. ${CHECK_ENGINE}`, {
        cause: error,
      });
    }
  }

  /** Starts a created container that reads its standard input. It is not removed on exit. */
  static async startWithInput(engine: Engine, id: string): Promise<ContainerHandle> {
    const handle = await ContainerHandle.#attach(engine, id, 'stays');
    try {
      await engine.container.getById(id).start();
      return handle;
    } catch (error) {
      handle.leave();
      throw error;
    }
  }

  /** Attaches to a container that is about to be started. */
  static expect(engine: Engine, { Id: id, Config: config }: Inspected): Promise<ContainerHandle> {
    return ContainerHandle.#attach(engine, id, 'stays', { hasInput: false, hasTerminal: config.Tty });
  }

  /** Attaches to a container that the engine has restarted, and replays its output since the wall time `sinceMs`. */
  static async follow(engine: Engine, { Id: id, Config: config }: Inspected, sinceMs: number): Promise<ContainerHandle> {
    const container = engine.container.getById(id);
    const what = { stdout: true, stderr: true };
    const output = (await container
      .logs({ ...what, follow: true, since: sinceMs / 1_000 })
      // Some logging drivers cannot return logs. In that case, attach to the live output instead.
      .catch(() => container.attach({ ...what, stream: true }))) as Readable;
    const stream = new PassThrough();
    pipeline(output, stream).catch(() => {});
    return new ContainerHandle(engine, id, stream, 'stays', config.Tty, 'not-running');
  }

  static async #attach(
    engine: Engine,
    id: string,
    afterwards: Afterwards,
    { hasInput = true, hasTerminal = false } = {},
  ): Promise<ContainerHandle> {
    const { modem } = engine.container.dockerode;
    // Call the API directly, because Dockerode's `attach` repeats its options in the request body, and Podman passes that body to
    // the container's stdin.
    const stream = await promisify(modem.dial.bind(modem))({
      method: 'POST',
      path: `/containers/${encodeURIComponent(id)}/attach?`,
      options: { stream: true, stdin: hasInput, stdout: true, stderr: true },
      file: Buffer.alloc(0),
      isStream: true,
      hijack: true,
      statusCodes: { 200: true, 404: 'no such container', 500: 'server error' },
    });
    const handle = new ContainerHandle(engine, id, stream as Readable & Writable, afterwards, hasTerminal);
    // The request to start could overtake the request to wait. A quick exit would then be missed, and `ended` would never settle.
    await handle.#waitAccepted;
    return handle;
  }

  private constructor(
    engine: Engine,
    id: string,
    stream: Readable & Writable,
    afterwards: Afterwards,
    hasTerminal: boolean,
    condition: WaitCondition = 'next-exit',
  ) {
    this.#engine = engine;
    this.#id = id;
    this.stdin = stream;
    this.usage = containerUsage(engine, id);
    stream.on('error', () => {});
    // With a terminal, the engine does not multiplex stdout and stderr, so the stream is plain output.
    if (hasTerminal) stream.pipe(this.stdout, { end: false });
    else engine.container.dockerode.modem.demuxStream(stream, this.stdout, this.stderr);
    const response = requestExit(engine, id, condition, this.#left.signal);
    this.#waitAccepted = response.catch(() => {});
    const exit = response.then((body) => json(body) as Promise<{ StatusCode: number }>);
    this.ended = this.#end(exit, stream, afterwards);
    this.ended.catch(() => {});
  }

  kill(signal: string): void {
    this.#wasSignalled = true;
    const container = this.#engine.container.getById(this.#id);
    // If the kill fails, unpause and retry, because a paused container cannot be killed. If the container is gone, ignore the
    // error.
    void container
      .kill({ signal })
      .catch(() => container.unpause().then(() => container.kill({ signal })))
      .catch(() => {});
  }

  async pause(): Promise<PausedProcess> {
    const container = this.#engine.container.getById(this.#id);
    for (let attempt = 1; ; attempt++) {
      try {
        await container.pause();
        break;
      } catch (error) {
        // Retry, because the cgroup freezer fails if a health check starts at the same moment.
        if (attempt === MAX_PAUSES || !/unable to freeze/.test(errorMessage(error)))
          throw new LaunchError(`the container could not be paused: ${errorMessage(error)}. ${CHECK_ENGINE}`, { cause: error });
      }
    }
    return {
      resume: async () => {
        if (await this.isPaused()) await container.unpause();
      },
    };
  }

  readEnvironments(): Promise<readonly string[]> {
    return readContainerEnvironments(this.#engine, this.#id);
  }

  async isPaused(): Promise<boolean> {
    const facts = await this.#inspect();
    return facts?.State.Paused ?? false;
  }

  /** Detaches from the container, which keeps running. After that, `ended` never settles. */
  leave(): void {
    this.#left.abort();
    this.stdin.destroy();
  }

  get id(): string {
    return this.#id;
  }

  async #inspect() {
    return this.#engine.container
      .getById(this.#id)
      .inspect()
      .catch(() => undefined);
  }

  async #end(exit: Promise<{ StatusCode: number }>, stream: Readable, afterwards: Afterwards): Promise<ProcessEnd> {
    try {
      const { StatusCode: code } = await exit;
      await finished(stream, { writable: false, cleanup: true }).catch(() => {});
      const facts = await this.#inspect();
      this.#hasRun = facts !== undefined && !facts.State.Error;
      if (afterwards === 'is removed')
        await this.#engine.container
          .getById(this.#id)
          .remove({ force: true, v: true })
          .catch(() => {});
      const end = endOfExitCode(code);
      const remark = 'out of memory: its memory limit is too low';
      if (facts?.State.OOMKilled === true) return { ...end, remark };
      // The engine can miss the kernel's out-of-memory event if the container exits at the same moment, so infer an out-of-memory
      // kill from an unexpected SIGKILL under a memory limit.
      const isSuspect = end.signal === 'SIGKILL' && !this.#wasSignalled && (facts?.HostConfig.Memory ?? 0) > 0;
      return isSuspect ? { ...end, remark: `probably ${remark}` } : end;
    } catch (error) {
      if (this.#left.signal.aborted) return await new Promise<never>(() => {});
      return { code: null, signal: null, remark: `lost: ${errorMessage(error)}` };
    } finally {
      this.stdin.destroy();
      this.stdout.end();
      this.stderr.end();
    }
  }
}

/**
 * Resolves with the response's body as soon as its headers arrive. The engine sends the headers when it begins to wait, and the body
 * at the exit. Dockerode's `wait` tells only of the body.
 */
async function requestExit(engine: Engine, id: string, condition: WaitCondition, signal: AbortSignal): Promise<Readable> {
  const { modem } = engine.container.dockerode;
  const body = await promisify(modem.dial.bind(modem))({
    method: 'POST',
    path: `/containers/${encodeURIComponent(id)}/wait?`,
    options: { condition },
    abortSignal: signal,
    isStream: true,
    statusCodes: { 200: true, 400: 'bad parameter', 404: 'no such container', 500: 'server error' },
  });
  return addAbortSignal(signal, body as Readable);
}

/** A wait strategy that does not wait, because the servers report readiness on their standard output. */
export const READY_BY_ITS_OUTPUT: WaitStrategy = {
  waitUntilReady: () => Promise.resolve(),
  withStartupTimeout: () => READY_BY_ITS_OUTPUT,
  isStartupTimeoutSet: () => true,
  getStartupTimeout: () => 0,
};

/** Starts a container of the Windtunnel image, and removes it on exit. See ContainerHandle.start. */
export function startOwnContainer(engine: Engine, plan: ContainerPlan): Promise<ContainerHandle> {
  return ContainerHandle.start(engine, new OwnContainer(plan), { name: plan.name, afterwards: 'is removed' });
}

class OwnContainer extends GenericContainer {
  constructor(plan: ContainerPlan) {
    super(plan.image);
    this.withName(plan.name)
      .withLabels({ ...plan.labels })
      .withCommand([...plan.args])
      .withEnvironment({ ...plan.environment })
      .withNetworkMode(plan.network)
      .withDroppedCapabilities('ALL')
      .withExtraHosts([{ host: HOST_ALIAS, ipAddress: plan.hostAddress }])
      .withTmpFs({ '/tmp': 'rw,mode=1777' })
      .withWaitStrategy(READY_BY_ITS_OUTPUT);
    const { cpus, memory } = plan.limits;
    Object.assign(this.createOpts, {
      // The engine closes the container's stdin when the harness disconnects for any reason. The server then exits.
      OpenStdin: true,
      StdinOnce: true,
      // Disable the image's health check, because it would take CPU time from the system that is measured.
      Healthcheck: { Test: ['NONE'] },
      // Set the alias directly, because `withNetworkAliases` would also leave the container in the default network.
      NetworkingConfig: { EndpointsConfig: { [plan.network]: { Aliases: [plan.alias] } } },
      ExposedPorts: Object.fromEntries(plan.ports.map(({ inside }) => [`${inside}/tcp`, {}])),
    });
    Object.assign(this.hostConfig, {
      ReadonlyRootfs: true,
      ...(plan.controlGroup !== undefined && { CgroupParent: plan.controlGroup }),
      PortBindings: portBindings(plan.ports, plan.bindAddress),
      ...(plan.volume !== undefined && { Mounts: [{ Type: 'volume', Source: plan.volume, Target: '/data' }] }),
      ...(cpus !== undefined && { NanoCpus: Math.round(cpus * 1e9) }),
      // No swap, because swapping would hide the effect of the memory limit.
      ...(memory !== undefined && { Memory: memory, MemorySwap: memory }),
    });
  }
}
