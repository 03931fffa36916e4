// Starts one form of an outage without Windtunnel, with a plain proxy in front of the dependency that is to fail.

import { chmodSync, chownSync, mkdirSync, readdirSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { request } from 'node:http';
import { join } from 'node:path';
import { widened } from '../../../src/harness/systems/members/find-program.ts';
import { freePorts, releasePorts } from '../../../src/harness/systems/members/free-ports.ts';
import { known } from '../../../src/runtime/assert.ts';
import { every, systemClock } from '../../../src/runtime/clock.ts';
import { describeEnd, type Program, runProgramSync, startProgram } from '../../../src/runtime/program.ts';
import { freshSeed, Random } from '../../../src/runtime/random.ts';
import { makeTemporaryFolder } from '../../../src/runtime/temporary-folder.ts';
import { poll } from '../../../src/runtime/wait.ts';
import { type CorpusMember, type Form, type Members, requireInstallation } from '../members.ts';
import { type Outage, scenarioPath } from '../outages.ts';
import { TcpProxy } from './proxy.ts';

/** A request without a response in this time hangs. No timeout of a fixed form is near it. */
const HANG_MS = 10_000;
const MAX_WAIT_MS = 60_000;

/** Log lines that show work with the dependency, where a 200 of the last route does not. */
const SIGNS_OF_WORK: Readonly<Record<string, RegExp>> = {
  'redis-dead-listener': /^handled /,
  'requests-no-timeout': /^finished GET \/preview 200/,
  'grpc-ended-watch': /^the price is now /,
};

/** The status of a response, or why there was none. */
export type Reply = number | 'hangs' | 'no connection';

interface Instance {
  readonly member: CorpusMember;
  readonly port: number;
  /** The output of all its starts. The rig adds a line such as 'ended with exit code 1' for each end. */
  log: string;
  program?: Program | undefined;
}

function accountOf({ user }: CorpusMember): { uid: number; gid: number } | undefined {
  if (user === undefined || process.getuid?.() !== 0) return undefined;
  return { uid: Number(runProgramSync(['id', '-u', user])), gid: Number(runProgramSync(['id', '-g', user])) };
}

export class Rig implements AsyncDisposable {
  readonly outage: Outage;
  /** The two ends of the link that fails. Without such a link, both are 'api', and the proxy is unused. */
  readonly caller: string;
  readonly dependency: string;
  readonly proxy: TcpProxy;
  readonly #instances: ReadonlyMap<string, Instance>;
  readonly #folder = makeTemporaryFolder('outage');

  /** Starts all members, and waits until every route works. */
  static async start(outage: Outage, form: Form): Promise<Rig> {
    requireInstallation();
    const scenario: { members: (form: Form) => Members } = await import(scenarioPath(outage));
    const members = scenario.members(form);
    const rig = new Rig(outage, members, await freePorts(Object.keys(members).length + 1, new Random(freshSeed())));
    try {
      for (const name of Object.keys(members)) {
        await rig.#prepare(name);
        await rig.start(name);
      }
      for (const route of outage.routes) await rig.until(`${route} works`, async () => (await rig.send(route)) === 200);
      const work = rig.watchWork();
      await rig.underLoad(() => rig.until('the caller works', () => work().length > 0));
      return rig;
    } catch (error) {
      await rig[Symbol.asyncDispose]();
      throw error;
    }
  }

  private constructor(outage: Outage, members: Members, ports: readonly number[]) {
    this.outage = outage;
    const link = outage.namedBy === 'no row' ? undefined : outage.namedBy.link;
    [this.caller = 'api', this.dependency = 'api'] = link?.split(' -> ') ?? [];
    this.#instances = new Map(
      Object.entries(members).map(([name, member], at) => [name, { member, port: known(ports[at], 'a port'), log: '' }]),
    );
    this.proxy = new TcpProxy(known(ports.at(-1), 'a port'), this.#instance(this.dependency).port);
    chmodSync(this.#folder, 0o755);
  }

  /** Starts a member, and waits until it is ready or has ended. */
  async start(name: string): Promise<void> {
    const instance = this.#instance(name);
    const { member, port, log } = instance;
    const program = startProgram(member.command(this.#place(name)), {
      ...accountOf(member),
      cwd: this.#folder,
      env: { ...process.env, PATH: widened(process.env['PATH']), PORT: String(port), ...member.env?.(this.#place(name)) },
      stdio: ['ignore', 'pipe', 'pipe'],
      readsStderr: true,
    });
    instance.program = program;
    for (const output of [program.child.stdout, program.child.stderr]) output?.on('data', (text) => (instance.log += text));
    void program.ended.then((end) => {
      instance.log += `\nended with ${describeEnd(end)}\n`;
      instance.program = undefined;
    });
    const isReady = () => instance.log.includes(member.ready?.output ?? 'started', log.length);
    await this.until(`${name} has started`, () => isReady() || instance.program === undefined);
    if (name === this.dependency) await this.proxy.open();
  }

  async stop(name: string): Promise<void> {
    const { member, program } = this.#instance(name);
    program?.child.kill(member.stop?.signal ?? 'SIGKILL');
    await program?.ended;
    if (name === this.dependency) this.proxy.close();
  }

  /** Sends one request, such as 'GET /orders', on a connection of its own. */
  send(route = this.outage.routes[0], member = 'api', timeoutMs = HANG_MS): Promise<Reply> {
    const [method, path] = route.split(' ');
    const options = { host: '127.0.0.1', port: this.#instance(member).port, method, path, agent: false, timeout: timeoutMs };
    return new Promise((resolve) => {
      const call = request(options, (response) => resolve(response.resume().statusCode ?? 0));
      call.on('timeout', () => {
        resolve('hangs');
        call.destroy();
      });
      call.on('error', () => resolve('no connection')).end();
    });
  }

  /** Sends ten requests a second to each route while `work` runs. Returns their replies. */
  async underLoad(work: () => Promise<unknown>, routes: readonly string[] = this.outage.routes): Promise<Reply[]> {
    const replies: Promise<Reply>[] = [];
    const cancel = every(systemClock, 100, () => replies.push(...routes.map((route) => this.send(route))));
    await work().finally(cancel);
    return Promise.all(replies);
  }

  /** Returns the URL of a path at a member, without the proxy. */
  url(name: string, path: string): string {
    return `http://127.0.0.1:${this.#instance(name).port}${path}`;
  }

  countOpenFiles(name: string): number {
    return readdirSync(`/proc/${this.#instance(name).program?.child.pid}/fd`).length;
  }

  log(name: string): string {
    return this.#instance(name).log;
  }

  /** Returns a function that gives the lines of a member's log that match, from now on. */
  watch(name: string, pattern: RegExp): () => string[] {
    const from = this.log(name).length;
    return () =>
      this.log(name)
        .slice(from)
        .split('\n')
        .filter((line) => pattern.test(line));
  }

  /** Watches the caller's log for work that needed the dependency. */
  watchWork(): () => string[] {
    return this.watch(this.caller, SIGNS_OF_WORK[this.outage.folder] ?? new RegExp(`^finished ${this.outage.routes.at(-1)} 200`));
  }

  /** Waits for a condition. The error for one that never holds has the end of each log. */
  async until(condition: string, holds: () => boolean | Promise<boolean>): Promise<void> {
    if (await poll(systemClock, { intervalMs: 100, timeoutMs: MAX_WAIT_MS }, holds)) return;
    const logs = [...this.#instances].map(([name, { log }]) => `--- ${name}\n${log.slice(-1_500)}`);
    throw new Error(`gave up waiting until ${condition}\n${logs.join('\n')}`);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const name of [...this.#instances.keys()].reverse()) await this.stop(name);
    releasePorts([this.proxy.port, ...[...this.#instances.values()].map(({ port }) => port)]);
    // A synchronous removal would pause the loads of the other rigs in this process.
    await rm(this.#folder, { recursive: true, force: true });
  }

  async #prepare(name: string): Promise<void> {
    const { member } = this.#instance(name);
    const place = this.#place(name);
    mkdirSync(place.data);
    const account = accountOf(member);
    if (account !== undefined) chownSync(place.data, account.uid, account.gid);
    await member.prepare?.(place);
  }

  #place(name: string) {
    const portOf = (other: string) =>
      name === this.caller && other === this.dependency ? this.proxy.port : this.#instance(other).port;
    const address = (other: string) => `127.0.0.1:${portOf(other)}`;
    return { data: join(this.#folder, name), port: this.#instance(name).port, address };
  }

  #instance(name: string): Instance {
    return known(this.#instances.get(name), `the scenario has a member ${name}`);
  }
}
