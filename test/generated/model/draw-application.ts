// Draws an application. Each seed switches on only some features, so that a fault with one of them does not hide all others.

import type { Random } from '../../../src/runtime/random.ts';
import { makeKey } from './names.ts';
import {
  type Address,
  type Application,
  type Command,
  type Condition,
  type Endpoint,
  KEPT_FORMS,
  type Query,
  type Route,
  type Step,
  type Timer,
  UNDONE_FORMS,
  type Write,
} from './trial.ts';

const ADDRESSES: readonly Address[] = ['slug', 'dotted', 'query-word', 'graphql'];
const WORK = ['loop', 'scattered', 'wide', 'slow-query', 'compute', 'wait', 'call', 'write'] as const;
const CONDITIONS = ['some-inputs', 'cache-miss', 'at-first'] as const;
/** The API calls the first of these services, which may call the second. */
const CALLEES = ['stock', 'prices'];

export class ApplicationDraw {
  readonly keys: string[] = [];
  readonly #random: Random;
  readonly #command: Command;
  readonly #addresses: readonly Address[];
  readonly #work: readonly ((typeof WORK)[number] | 'query')[];
  readonly #conditions: readonly (typeof CONDITIONS)[number][];
  /** The queries that several routes and timers make. */
  readonly #common: readonly Query[];

  constructor(command: Command, random: Random) {
    this.#random = random;
    this.#command = command;
    this.#addresses = ['plain', 'id', ...ADDRESSES.filter(() => random.chance(0.15))];
    this.#work = ['query', 'query', ...WORK.filter(() => random.chance(0.3))];
    this.#conditions = CONDITIONS.filter(() => random.chance(0.25));
    this.#common = [this.query(), this.query()];
  }

  application(): Application {
    const random = this.#random;
    const isAboutJobs = this.#command === 'drain' || this.#command === 'worker-stop';
    const hasJobs = isAboutJobs || random.chance(0.25);
    const load = random.pick(
      isAboutJobs ? (['flow', 'script'] as const) : (['flow', 'flow', 'script', 'script', 'urls'] as const),
    );
    const routes = this.#routes(hasJobs, load !== 'urls');
    const timers = random.chance(0.3) ? this.#several(1, 2, () => this.#timer()) : [];
    const crash = !isAboutJobs && random.chance(0.02) ? { crashAfterRequests: random.integer(1, 3) } : {};
    const common = { load, routes, timers, ...crash, names: {} };
    // The tests have images only of Node and PostgreSQL.
    if (!hasJobs && random.chance(0.15)) return { runtime: 'node', database: 'postgresql', isComposed: true, ...common };
    return {
      runtime: random.pick(['node', 'python-threads', 'python-forks'] as const),
      database: random.pick(['postgresql', 'mysql', 'redis'] as const),
      ...common,
    };
  }

  key(): string {
    const key = makeKey(this.keys.length);
    this.keys.push(key);
    return key;
  }

  query(): Query {
    return { kind: 'query', table: this.key(), rows: this.#random.pick([1, 1, 1, 5, 20, 60]), times: 1 };
  }

  route(): Route {
    const work = this.#several(0, 4, () => this.#steps(0)).flat();
    return { key: this.key(), address: this.#random.pick(this.#addresses), work };
  }

  #routes(hasJobs: boolean, isFlow: boolean): Route[] {
    const random = this.#random;
    const hasFrequencies = isFlow && random.chance(0.35);
    const hasNeeds = isFlow && random.chance(0.35);
    const count = random.chance(0.04) ? random.integer(7, 30) : random.integer(1, 5);
    const withJob = random.integer(0, count - 1);
    const routes: Route[] = [];
    for (let at = 0; at < count; at++)
      routes.push({
        ...this.route(),
        ...(hasJobs && (at === withJob || random.chance(0.15)) && { job: this.#job() }),
        // Each iteration sends the first route, so that none is empty.
        ...(hasFrequencies &&
          random.pick([{}, { times: random.integer(2, 4) }, at === 0 ? {} : { every: random.pick([2, 3, 5]) }])),
        ...(hasNeeds && at > 0 && random.chance(0.6) && { needs: random.pick(routes).key }),
      });
    return routes;
  }

  /** @param depth the number of calls between the API and this service */
  #steps(depth: number): Step[] {
    const random = this.#random;
    const when = this.#conditions.length > 0 && random.chance(0.3) ? { when: this.#condition() } : {};
    switch (random.pick(this.#work)) {
      case 'query':
        return [{ ...(random.chance(0.3) ? random.pick(this.#common) : this.query()), ...when }];
      case 'loop':
        return [{ ...this.query(), rows: 1, times: random.pick([3, 8, 25]), ms: random.pick([0, 0, 3]), ...when }];
      case 'scattered': {
        const lookup = { ...this.query(), rows: 1 };
        const ms = random.pick([0, 5, 20]);
        return [lookup, ...this.#several(4, 6, () => [{ ...this.query(), ms }, lookup]).flat()];
      }
      case 'wide':
        return [{ ...this.query(), isWide: true, ...when }];
      case 'slow-query':
        return [{ ...this.query(), ms: random.pick([5, 40, 300]), ...when }];
      case 'compute':
        return [{ kind: 'compute', ms: random.pick([1, 5, 30, 60]), ...when }];
      case 'wait':
        return [{ kind: 'wait', ms: random.pick([2, 20, 200]), ...when }];
      case 'write':
        return [{ ...this.#write(), form: random.pick([...KEPT_FORMS, ...UNDONE_FORMS]), ...when }];
      case 'call':
        if (depth === CALLEES.length) return [];
        return [
          { kind: 'call', endpoints: this.#several(1, 2, () => this.#endpoint(depth)), atOnce: random.chance(0.5), ...when },
        ];
    }
  }

  #endpoint(depth: number): Endpoint {
    const work = this.#random.chance(0.5)
      ? this.#steps(depth + 1)
      : [{ kind: 'wait', ms: this.#random.pick([1, 30, 400]) } as const];
    return { service: CALLEES[depth] as string, key: this.key(), work };
  }

  #condition(): Condition {
    const random = this.#random;
    const kind = random.pick(this.#conditions);
    if (kind === 'some-inputs') return { kind, every: random.pick([2, 3, 5, 10]) };
    if (kind === 'at-first') return { kind, requests: random.pick([1, 1, 2]) };
    return { kind, key: this.key(), lifetimeMs: random.pick([300, 1_000, 5_000]) };
  }

  #write(): Write {
    const conflict = this.#random.pick(['no-clause', 'unique-index', 'no-index'] as const);
    return { kind: 'write', table: this.key(), column: this.key(), form: this.#random.pick(KEPT_FORMS), conflict };
  }

  #job(): Step[] {
    const reads = this.#several(0, 2, () => this.query());
    if (this.#command !== 'worker-stop') return [{ kind: 'wait', ms: this.#random.pick([1, 30, 300]) }, ...reads, this.#write()];
    // A stop must meet some jobs before their write, and some after it.
    const pause = { kind: 'wait', ms: 1_000 } as const;
    return [pause, ...reads, { ...this.#write(), conflict: 'unique-index' }, pause];
  }

  #timer(): Timer {
    const random = this.#random;
    const query = random.chance(0.3) ? random.pick(this.#common) : { ...this.query(), times: random.pick([1, 1, 5]) };
    return {
      in: random.pick(['api', 'health-check', 'scheduler'] as const),
      periodMs: random.pick([100, 400, 1_000, 1_000, 5_000]),
      work: [random.chance(0.2) ? this.#write() : query],
    };
  }

  #several<T>(min: number, max: number, draw: () => T): T[] {
    return Array.from({ length: this.#random.integer(min, max) }, draw);
  }
}
