// The controller's connection to one agent, over one gRPC stream.

import { open } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { type ClientDuplexStream, makeClientConstructor, type ServiceError, status } from '@grpc/grpc-js';
import { onAbort } from '../../../../runtime/abort.ts';
import { known } from '../../../../runtime/assert.ts';
import { type Cancel, type Clock, every, machineTimeMs } from '../../../../runtime/clock.ts';
import { type ClientAccess, metadataOf, secureChannel } from '../../../../runtime/grpc-access.ts';
import type { AgentResult } from '../../../result/schema.ts';
import { agentService, type AgentFacts, type FromAgent, KEEPALIVE, MAX_MESSAGE_BYTES, type ToAgent } from './agent-protocol.ts';
import { better, type ClockOffset, driftBetween, offsetOf } from './clock-offset.ts';
import { GeneratorError, type GeneratorListener, type GeneratorWire } from '../generator.ts';
import type { PackageReport, ShippedFile, ShippedPackage } from './agent-protocol.ts';
import type { FromGenerator, GeneratorData } from '../protocol.ts';

export interface AgentAddress {
  /** host:port */
  readonly endpoint: string;
  readonly access: ClientAccess;
  /** Name of the agent's pod, if `endpoint` is a tunnel to it. */
  readonly pod?: string | undefined;
  /**
   * Asks the platform that runs the agent, such as Kubernetes, why the agent has stopped. Resolves with undefined if that is not
   * known. Never rejects.
   */
  readonly whyGone?: (() => Promise<string | undefined>) | undefined;
}

/** Number of times that the agent's clock is read on connecting, to measure its offset. */
const READINGS = 30;
const READ_EVERY_MS = 1_000;
const CONNECT_TIMEOUT_MS = 20_000;
const FILES_TIMEOUT_MS = 90_000;
/** Flow-control window for an agent. HTTP/2's default of 64 KiB would carry the events of only 350 operations per round trip. */
const WINDOW_BYTES = 1 << 20;

const AgentClient = makeClientConstructor(agentService, 'Agent');

type Stream = ClientDuplexStream<ToAgent, FromAgent>;

export class Agent {
  /** Name in messages and results: the agent's pod or endpoint. */
  readonly name: string;
  readonly address: AgentAddress;
  readonly #client: InstanceType<typeof AgentClient>;
  readonly #stream: Stream;
  readonly #clock: Clock;
  readonly #listeners = new Map<number, GeneratorListener>();
  readonly #terminated = new Map<number, PromiseWithResolvers<void>>();
  readonly #hello = Promise.withResolvers<AgentFacts>();
  #report: PromiseWithResolvers<PackageReport> | undefined;
  /** Files that are being received, by their path at the agent. */
  readonly #files = new Map<string, { readonly part: (content: Uint8Array) => void; readonly fail: (error: Error) => void }>();
  #facts: AgentFacts | undefined;
  /**
   * When each unanswered request for the agent's clock was sent. Several may be pending, because responses queue behind event
   * batches.
   */
  readonly #askedMs: number[] = [];
  #heardTime = () => {};
  #first: ClockOffset | undefined;
  #latest: ClockOffset | undefined;
  #driftMs = 0;
  #cancelReadings: Cancel = () => {};
  #failure: Error | undefined;

  private constructor(address: AgentAddress, clock: Clock) {
    const { endpoint, access, pod } = address;
    this.name = pod ?? endpoint;
    this.address = address;
    this.#clock = clock;
    const { credentials, options } = secureChannel(endpoint, access.tls);
    this.#client = new AgentClient(endpoint, credentials, {
      ...options,
      ...KEEPALIVE,
      'grpc-node.flow_control_window': WINDOW_BYTES,
      'grpc.max_receive_message_length': MAX_MESSAGE_BYTES,
      'grpc.max_send_message_length': MAX_MESSAGE_BYTES,
    });
    this.#stream = (this.#client as unknown as { run(metadata: object): Stream }).run(metadataOf(access));
    this.#stream.on('data', (message: FromAgent) => this.#receive(message));
    this.#stream.on('error', (error: ServiceError) => this.#fail(reasonOf(error), error));
    this.#stream.on('end', () => this.#fail('ended the run'));
  }

  /**
   * Connects, and measures the offset of the agent's clock.
   * @param version this Windtunnel's version, which the agent must match
   * @throws GeneratorError that names the agent
   */
  static async connect(address: AgentAddress, version: string, clock: Clock, signal?: AbortSignal): Promise<Agent> {
    const agent = new Agent(address, clock);
    const cancel = clock.schedule(CONNECT_TIMEOUT_MS, () => agent.#fail('did not respond'));
    const interrupt = () => agent.#fail('had not responded when the run was interrupted');
    const stopListening = signal && onAbort(signal, interrupt);
    if (signal?.aborted) interrupt();
    try {
      const facts = await agent.#hello.promise;
      if (facts.version !== version)
        throw new GeneratorError(`the agent ${agent.name} has version ${facts.version} of Windtunnel, not ${version}`);
      agent.#facts = facts;
      agent.#first = await agent.#readClock();
      agent.#cancelReadings = every(clock, READ_EVERY_MS, () => agent.#askTime());
      return agent;
    } catch (error) {
      agent.close();
      throw error;
    } finally {
      cancel();
      stopListening?.();
    }
  }

  get result(): AgentResult {
    const { offsetMs, errorMs } = this.#first ?? { offsetMs: 0, errorMs: 0 };
    const { host = '', cores = 1 } = this.#facts ?? {};
    return { endpoint: this.name, host, cores, clockOffsetMs: offsetMs, clockErrorMs: errorMs, clockDriftMs: this.#driftMs };
  }

  /** Largest error of a time that the agent reports, in milliseconds. */
  get clockErrorMs(): number {
    return (this.#first?.errorMs ?? 0) + this.#driftMs;
  }

  /**
   * Sends the scenario's files and packages, and resolves with the agent's report on the packages.
   * @throws GeneratorError
   */
  async send(files: readonly ShippedFile[], packages: readonly ShippedPackage[]): Promise<PackageReport> {
    if (this.#failure !== undefined) throw this.#failure;
    this.#tell({ type: 'files', files, packages });
    if (packages.length === 0) return { isImage: false, differences: [] };
    this.#report = Promise.withResolvers();
    const cancel = this.#clock.schedule(FILES_TIMEOUT_MS, () =>
      this.#fail("did not confirm in time that it had received the scenario's files"),
    );
    return this.#report.promise.finally(cancel);
  }

  /** Returns the message channel to a generator on this agent. @param folder receives the generator's histories */
  generator(index: number, data: GeneratorData, folder: string): GeneratorWire {
    return {
      listen: (listener) => {
        const message = (each: FromGenerator) => {
          if (each.type !== 'closed') return listener.message(each);
          this.#bring(each.histories, folder).then(
            (histories) => listener.message({ ...each, histories }),
            (error: Error) => listener.ended(`could not send its recorded operations: ${error.message}`, error),
          );
        };
        this.#listeners.set(index, { message, ended: listener.ended });
        if (this.#failure === undefined) this.#tell({ type: 'start', generator: index, data });
        // Report the failure asynchronously, so that the caller has finished creating its generator.
        else queueMicrotask(() => listener.ended(`on ${this.name} is gone`, this.#failure));
      },
      tell: (message) => {
        const offsetMs = this.#first?.offsetMs ?? 0;
        const theirs = 'sharedOriginMs' in message ? { ...message, sharedOriginMs: message.sharedOriginMs + offsetMs } : message;
        this.#tell({ type: 'tell', generator: index, message: theirs });
      },
      terminate: async () => {
        if (this.#failure !== undefined || !this.#listeners.has(index)) return;
        const terminated = this.#terminated.get(index) ?? Promise.withResolvers<void>();
        if (!this.#terminated.has(index)) {
          this.#terminated.set(index, terminated);
          this.#tell({ type: 'terminate', generator: index });
        }
        await terminated.promise;
      },
    };
  }

  close(): void {
    this.#tell({ type: 'release' });
    this.#failure ??= new GeneratorError(`the run has closed its connection to the agent ${this.name}`);
    this.#cancelReadings();
    this.#stream.end();
    this.#client.close();
  }

  #tell(message: ToAgent): void {
    if (this.#failure === undefined) this.#stream.write(message);
  }

  #receive(message: FromAgent): void {
    switch (message.type) {
      case 'hello':
        return this.#hello.resolve(message);
      case 'packages':
        return this.#report?.resolve(message);
      case 'time':
        return this.#hearTime(message.machineMs);
      case 'heard':
        return this.#listeners.get(message.generator)?.message(message.message);
      case 'ended':
        return this.#listeners.get(message.generator)?.ended(`on ${this.name} ${message.reason}`);
      case 'terminated':
        return this.#terminated.get(message.generator)?.resolve();
      case 'part':
        return this.#files.get(message.path)?.part(message.content);
      case 'failed':
        return this.#fail(`failed: ${message.reason}`);
    }
  }

  #fail(reason: string, cause?: unknown): void {
    if (this.#failure !== undefined) return;
    this.#failure = new GeneratorError(`the agent ${this.name} ${reason}`, { cause });
    this.#cancelReadings();
    this.#hello.reject(this.#failure);
    this.#report?.reject(this.#failure);
    this.#heardTime();
    for (const { fail } of this.#files.values()) fail(this.#failure);
    for (const { resolve } of this.#terminated.values()) resolve();
    for (const { ended } of this.#listeners.values()) ended(`is gone: its agent ${reason}`, cause);
    this.#stream.cancel();
    this.#client.close();
  }

  async #readClock(): Promise<ClockOffset | undefined> {
    let best: ClockOffset | undefined;
    for (let reading = 0; reading < READINGS && this.#failure === undefined; reading++) {
      const heard = Promise.withResolvers<void>();
      this.#heardTime = heard.resolve;
      this.#askTime();
      await heard.promise;
      if (this.#latest !== undefined) best = better(best, this.#latest);
    }
    if (this.#failure !== undefined) throw this.#failure;
    return best;
  }

  #askTime(): void {
    this.#askedMs.push(machineTimeMs());
    this.#tell({ type: 'time?' });
  }

  #hearTime(theirMs: number): void {
    const askedMs = known(this.#askedMs.shift(), 'an agent tells the time when it is asked');
    this.#latest = offsetOf({ askedMs, theirMs, heardMs: machineTimeMs() });
    if (this.#first !== undefined) this.#driftMs = Math.max(this.#driftMs, driftBetween(this.#first, this.#latest));
    this.#heardTime();
  }

  /** Copies files from the agent, one after the other. Resolves with their paths here. */
  async #bring(paths: readonly string[], folder: string): Promise<string[]> {
    const here: string[] = [];
    for (const path of paths) {
      const target = join(folder, basename(path));
      const file = await open(target, 'wx');
      try {
        const complete = Promise.withResolvers<void>();
        let written = Promise.resolve();
        const part = (content: Uint8Array) => {
          if (content.length === 0) void written.then(complete.resolve, complete.reject);
          else written = written.then(() => file.writeFile(content));
        };
        this.#files.set(path, { part, fail: complete.reject });
        this.#tell({ type: 'read', path });
        if (this.#failure !== undefined) throw this.#failure;
        await complete.promise;
      } finally {
        this.#files.delete(path);
        await file.close();
      }
      here.push(target);
    }
    return here;
  }
}

function reasonOf({ code, details }: ServiceError): string {
  if (code === status.UNAUTHENTICATED) return `refused the run: ${details}`;
  if (code === status.UNAVAILABLE) return `cannot be reached: ${details}`;
  return `lost the connection (${details})`;
}
