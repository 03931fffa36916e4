// Sends single requests from a generator, between its loads. The first user of each load sends them, so that it keeps its cookies
// and its state, and so that two systems in one process never share the variables of a scenario's module.

import { type Clock, sharedTimeOffsetMs } from '../../../runtime/clock.ts';
import type { Random } from '../../../runtime/random.ts';
import { withTimeout } from '../../../runtime/wait.ts';
import { cut } from '../../result/storage/text-limits.ts';
import type { Measures } from '../../workloads/measures.ts';
import type { ConnectOptions, Drivers } from './connect.ts';
import { type EndedRequest, planRounds, SingleRequests } from './single-requests.ts';

/** A longer iteration is cut off. The requests that it has made still count. */
const MAX_ITERATION_MS = 60_000;

export class SingleRounds {
  readonly #clock: Clock;
  readonly #single: SingleRequests;
  readonly #ended: EndedRequest[] = [];

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#single = new SingleRequests((each) => this.#ended.push({ ...each, operation: cut(each.operation, 'name') }), clock);
  }

  /** Returns the options with which the drivers must be connected. */
  intercept(measures: Required<Measures>): Pick<ConnectOptions, 'measures' | 'awaitTurn'> {
    const { record, awaitTurn } = this.#single;
    const request: Measures['request'] = (load, name, startMs, endMs, answer, tags) => {
      record(load, name, startMs, endMs, answer);
      measures.request(load, name, startMs, endMs, answer, tags);
    };
    return { awaitTurn, measures: { points: measures.points, request, sample: measures.sample.bind(measures) } };
  }

  /**
   * Runs each load once, or each choice of a mix. The times of the returned requests are on the clock that threads share.
   * @param started the number of operations that each load has started in this generator, which this method raises
   */
  async send(drivers: Drivers, started: Map<string, number>, generators: number, random: Random): Promise<EndedRequest[]> {
    this.#single.begin(-sharedTimeOffsetMs());
    for (const [name, load] of Object.entries(drivers.loads ?? {})) {
      const before = started.get(name) ?? 0;
      const operations = planRounds(name, load, random.fork(`single ${before}`), before * generators, generators)();
      started.set(name, before + operations.length);
      for (const operation of operations) {
        const cutOff = new AbortController();
        const running = this.#single.run(operation, () => drivers.invoke(operation, cutOff.signal));
        await withTimeout(this.#clock, MAX_ITERATION_MS, running, () => {
          drivers.byLoad?.get(name)?.cutOff?.(operation);
          cutOff.abort(new Error('the iteration was cut off'));
        });
      }
    }
    this.#single.end();
    return this.#ended.splice(0);
  }
}
