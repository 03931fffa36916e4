// Profiles Go services during single requests. The samples of pprof have no times, so each request gets a profile of its own.
// net/http/pprof ends a profile as soon as its client closes the sending half of the connection, and still sends it.

import { once } from 'node:events';
import { get, type IncomingMessage } from 'node:http';
import { type Clock, sleep } from '../../../runtime/clock.ts';
import { errorMessage } from '../../../runtime/error-message.ts';
import { withTimeout } from '../../../runtime/wait.ts';
import { readPprof, readProfileBody } from './go-profile.ts';
import type { Repository } from './repository.ts';
import type { StackSamples, WeightedStack } from './samples.ts';

export interface GoMember {
  readonly service: string;
  /** Addresses at which the member may serve pprof. */
  readonly origins: readonly string[];
}

/** Older versions of Go refuse a profile that lasts as long as the server's write timeout, which is often 5 s or more. */
const MAX_SECONDS = 4;
/** Go does not tell when it has begun to sample. */
const START_MS = 20;
/** A proxy may hide that the connection was closed, so that the profile takes its whole time. */
const TIMEOUT_MS = 2_000 * MAX_SECONDS;
/** Go takes 100 samples in a second of CPU time. */
const SAMPLE_MS = 10;

export class GoRequestProfiler {
  /** Each member keeps the addresses that have not failed. */
  readonly #members: { readonly service: string; readonly origins: string[]; problem?: string }[];
  readonly #repository: Pick<Repository, 'find'>;
  readonly #clock: Clock;

  constructor(members: readonly GoMember[], repository: Pick<Repository, 'find'>, clock: Clock) {
    this.#members = members.map(({ service, origins }) => ({ service, origins: [...origins] }));
    [this.#repository, this.#clock] = [repository, clock];
  }

  /** Why profiles are missing. */
  get notes(): string[] {
    return this.#members
      .filter(({ origins, problem }) => origins.length === 0 && problem !== undefined)
      .map(
        ({ service, problem }) => `the Go program ${service} sent no profile (${problem}). Serve net/http/pprof on its main port`,
      );
  }

  /** Starts sampling. Resolves with a function that ends it, and gives the samples by service. Neither rejects. */
  async begin(): Promise<() => Promise<Map<string, StackSamples>>> {
    const running = this.#members.flatMap((member) =>
      member.origins.slice(0, 1).map((origin) => ({ member, end: this.#request(origin, member.service) })),
    );
    if (running.length > 0) await sleep(this.#clock, START_MS);
    return async () => {
      const [profiles, atMs] = [new Map<string, StackSamples>(), this.#clock.wallTime()];
      const ending = running.map(async ({ member, end }) => {
        try {
          const own = (await end()).map((sample) => ({ ...sample, atMs }));
          const samples = [...(profiles.get(member.service)?.samples ?? []), ...own];
          profiles.set(member.service, { samples, waits: [], cpuSampleMs: SAMPLE_MS });
        } catch (error) {
          member.origins.shift();
          member.problem = errorMessage(error);
        }
      });
      await Promise.all(ending);
      return profiles;
    };
  }

  #request(origin: string, service: string): () => Promise<WeightedStack[]> {
    const request = get(`${origin}/debug/pprof/profile?seconds=${MAX_SECONDS}`, { agent: false }).on('error', () => {});
    const body = (once(request, 'response') as Promise<[IncomingMessage]>).then(([response]) => {
      if (response.statusCode !== 200) throw new Error(`the server responded with HTTP ${response.statusCode}`);
      return readProfileBody(response);
    });
    body.catch(() => {});
    return async () => {
      request.socket?.end();
      const bytes = await withTimeout(this.#clock, TIMEOUT_MS, body, () => {
        throw new Error('the pprof endpoint did not respond in time');
      }).finally(() => request.destroy());
      const samples = readPprof(bytes, (path) => this.#repository.find({ path, service }));
      return samples.filter(
        ({ stack }) => !stack.some(({ name }) => /^(runtime\/pprof\.profileWriter|net\/http\/pprof\.)/.test(name)),
      );
    };
  }
}
