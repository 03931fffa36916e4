// An agent generates load for runs on other machines. Each run is one stream, and the run ends when the stream ends.

import { createReadStream } from 'node:fs';
import { mkdir, symlink, writeFile } from 'node:fs/promises';
import { availableParallelism, hostname } from 'node:os';
import { dirname, join, relative, resolve } from 'node:path';
import { Server, type ServerDuplexStream, status } from '@grpc/grpc-js';
import { assert, known } from '../../../../runtime/assert.ts';
import { type Cancel, type Clock, machineTimeMs } from '../../../../runtime/clock.ts';
import { SOURCE_FOLDER } from '../../../../runtime/package-files.ts';
import { makeTemporaryFolder } from '../../../../runtime/temporary-folder.ts';
import { mayCall, serverCredentials, type ServerTls } from '../../../../runtime/grpc-access.ts';
import { discardFolder } from '../../../../runtime/clean-up.ts';
import { forgetDataFiles, shareDataFiles } from './agent-data.ts';
import { agentService, type AgentFacts, type FromAgent, KEEPALIVE, MAX_MESSAGE_BYTES, type ToAgent } from './agent-protocol.ts';
import { located } from './agent-files.ts';
import { linkPackages } from './agent-packages.ts';
import type { GeneratorWire } from '../generator.ts';
import { generatorThread } from '../generator-thread.ts';

export interface AgentOptions {
  /** Address to listen on, as host:port. Port 0 takes any free one. */
  readonly listen: string;
  /** The token that every run must present, because a run sends code that the agent executes. */
  readonly token: string;
  readonly tls?: ServerTls | undefined;
  readonly version: string;
  readonly clock: Clock;
  /** Time without a run after which `idle` resolves. After a run that broke off, this time is at most 30 s. Default: no limit. */
  readonly idleLimitMs?: number | undefined;
  readonly onRun: (text: string) => void;
}

/**
 * How long the agent waits for a new run after a run broke off. The wait is short, because the controlling process is either gone
 * or will reconnect soon.
 */
const LOST_LIMIT_MS = 30_000;

/** Name of the subfolder of a run's folder that holds the scenario's files. */
const FILES = 'files';

type Stream = ServerDuplexStream<ToAgent, FromAgent>;

export class AgentServer {
  readonly port: number;
  readonly #server: Server;
  readonly #runs = new Set<AgentRun>();
  readonly #clock: Clock;
  readonly #idle = Promise.withResolvers<void>();
  #cancelIdle: Cancel = () => {};

  private constructor(port: number, server: Server, clock: Clock) {
    this.port = port;
    this.#server = server;
    this.#clock = clock;
  }

  /** Starts listening. Rejects if the address is not available. */
  static async start({ listen, token, tls, version, clock, idleLimitMs, onRun }: AgentOptions): Promise<AgentServer> {
    const server = new Server({ ...KEEPALIVE, 'grpc.max_receive_message_length': MAX_MESSAGE_BYTES });
    const facts: AgentFacts = { version, host: hostname(), cores: availableParallelism() };
    const begin = (stream: Stream) => {
      const [authorization] = stream.metadata.get('authorization');
      if (!mayCall(authorization?.toString(), token)) {
        stream.emit('error', {
          code: status.UNAUTHENTICATED,
          details: 'the token does not match that of the agent: give the run --agent-token-file with the token of that agent',
        });
        return;
      }
      const peer = stream.getPeer();
      onRun(`a run from ${peer} begins`);
      void agent.#serve(new AgentRun(stream, facts), idleLimitMs).then((how) => onRun(`the run from ${peer} ${how}`));
    };
    server.addService(agentService, { run: begin });
    const port = await new Promise<number>((done, fail) => {
      server.bindAsync(listen, serverCredentials(tls), (error, bound) => (error === null ? done(bound) : fail(error)));
    });
    const agent = new AgentServer(port, server, clock);
    agent.#rest(idleLimitMs);
    return agent;
  }

  get idle(): Promise<void> {
    return this.#idle.promise;
  }

  async #serve(run: AgentRun, idleLimitMs: number | undefined): Promise<'is over' | 'broke off'> {
    this.#cancelIdle();
    this.#runs.add(run);
    const how = await run.over;
    this.#runs.delete(run);
    if (this.#runs.size === 0)
      this.#rest(how === 'broke off' && idleLimitMs !== undefined ? Math.min(idleLimitMs, LOST_LIMIT_MS) : idleLimitMs);
    return how;
  }

  #rest(limitMs: number | undefined): void {
    if (limitMs !== undefined) this.#cancelIdle = this.#clock.schedule(limitMs, this.#idle.resolve);
  }

  async close(): Promise<void> {
    this.#server.forceShutdown();
    await Promise.all([...this.#runs].map((run) => run.over));
    this.#cancelIdle();
  }
}

class AgentRun {
  readonly #stream: Stream;
  readonly #folder = makeTemporaryFolder('agent');
  readonly #generators = new Map<number, GeneratorWire>();
  #isClosed = false;
  /** Resolves when the run's threads have ended and its files are removed. The value says whether the run ended normally. */
  readonly over: Promise<'is over' | 'broke off'>;

  constructor(stream: Stream, facts: AgentFacts) {
    this.#stream = stream;
    const ended = Promise.withResolvers<void>();
    for (const event of ['end', 'cancelled', 'error', 'close']) stream.on(event, () => ended.resolve());
    let how: 'is over' | 'broke off' = 'broke off';
    // Handle messages in order, because a generator needs its files first. Only clock requests skip the queue.
    let before = Promise.resolve();
    stream.on('data', (message: ToAgent) => {
      if (message.type === 'time?') return this.#say({ type: 'time', machineMs: machineTimeMs() });
      if (message.type === 'release') return void (how = 'is over');
      before = before
        .then(() => this.#handle(message))
        .catch((error: Error) => this.#say({ type: 'failed', reason: error.message }));
    });
    this.over = ended.promise.then(async () => {
      await this.#close();
      return how;
    });
    this.#say({ type: 'hello', ...facts });
  }

  #say(message: FromAgent): void {
    if (!this.#stream.destroyed && !this.#stream.cancelled) this.#stream.write(message);
  }

  async #handle(message: Exclude<ToAgent, { type: 'time?' | 'release' }>): Promise<void> {
    switch (message.type) {
      case 'files':
        return this.#take(message);
      case 'start':
        return this.#start(message.generator, message.data);
      case 'tell':
        return known(this.#generators.get(message.generator), 'it was started').tell(message.message);
      case 'terminate':
        await this.#generators.get(message.generator)?.terminate();
        return this.#say({ type: 'terminated', generator: message.generator });
      case 'read':
        for await (const content of createReadStream(this.#inFolder(message.path), { highWaterMark: 1 << 20 }))
          this.#say({ type: 'part', path: message.path, content: content as Uint8Array });
        return this.#say({ type: 'part', path: message.path, content: new Uint8Array() });
    }
  }

  async #take({ files, packages }: Extract<ToAgent, { type: 'files' }>): Promise<void> {
    const inFiles = (path: string) => this.#inFolder(join(FILES, path));
    await linkOwnPackages(this.#folder);
    const report = await linkPackages(packages, inFiles);
    // Skip files inside linked packages. The agent's own copy of the package has those files, and nothing may be written through
    // a link.
    const isLinked = (path: string) => packages.some((each) => path.startsWith(`${each.path}/`));
    for (const { path, content } of files.filter((each) => !isLinked(each.path))) {
      const file = inFiles(path);
      await mkdir(dirname(file), { recursive: true });
      if (content === 'windtunnel') await symlink(SOURCE_FOLDER, file, 'junction');
      else await writeFile(file, content, { mode: 0o600 });
    }
    this.#say({ type: 'packages', ...report });
  }

  async #start(generator: number, data: Extract<ToAgent, { type: 'start' }>['data']): Promise<void> {
    const here = located(data, join(this.#folder, FILES));
    if (this.#generators.size === 0) await shareDataFiles(here.scenario);
    if (this.#isClosed) return forgetDataFiles(this.#folder);
    const wire = generatorThread({ ...here, folder: this.#folder, isRemote: true });
    this.#generators.set(generator, wire);
    wire.listen({
      message: (message) => {
        const said = message.type === 'closed' ? { ...message, histories: message.histories.map(this.#below) } : message;
        this.#say({ type: 'heard', generator, message: said });
      },
      ended: (reason) => this.#say({ type: 'ended', generator, reason }),
    });
  }

  readonly #below = (path: string): string => relative(this.#folder, path);

  #inFolder(path: string): string {
    const file = resolve(this.#folder, path);
    assert(!relative(this.#folder, file).startsWith('..'), `${path} lies in the folder of the run`);
    return file;
  }

  async #close(): Promise<void> {
    this.#isClosed = true;
    await Promise.all([...this.#generators.values()].map((generator) => generator.terminate()));
    forgetDataFiles(this.#folder);
    await discardFolder(this.#folder);
  }
}

/**
 * Links the node_modules of the agent's working directory into the run's folder, so that computed imports find its packages too.
 */
async function linkOwnPackages(folder: string): Promise<void> {
  const packages = resolve('node_modules');
  await symlink(packages, join(folder, 'node_modules'), 'junction').catch((error: NodeJS.ErrnoException) => {
    if (error.code !== 'EEXIST') throw error;
  });
}
