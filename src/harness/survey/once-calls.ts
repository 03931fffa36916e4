// Shows the calls of the requests of `run --once`. Each request is sent once, so a timer's call cannot always be told from its own.

import { sleep } from '../../runtime/clock.ts';
import { SingleRequests } from '../load/generators/single-requests.ts';
import { attributeCalls } from '../observe/calls/attribution.ts';
import { nameTraffic } from '../observe/calls/call-names.ts';
import { summariseRoute } from '../observe/calls/route-calls.ts';
import { TrafficLog } from '../observe/calls/traffic-log.ts';
import type { RouteCalls } from '../result/parts/calls.ts';
import type { SurveyLinks, SurveyOptions } from './survey.ts';

export class OnceCalls {
  readonly single: SingleRequests;
  readonly #links: SurveyLinks;
  readonly #options: Pick<SurveyOptions, 'clock' | 'signal'>;
  readonly #log: TrafficLog;

  constructor(links: SurveyLinks, options: Pick<SurveyOptions, 'clock' | 'signal'>) {
    const { clock } = options;
    [this.#links, this.#options] = [links, options];
    this.#log = new TrafficLog({ serviceOf: links.serviceOf, originWallMs: 0, fromMs: clock.wallTime() });
    this.single = new SingleRequests({
      clock,
      onRequest: (each) => this.#log.addRequest(links.describeRequest(each)),
      pace: () => sleep(clock, 50),
    });
  }

  async begin(): Promise<void> {
    const { clock } = this.#options;
    await this.#links.read();
    this.single.begin(clock.now() - clock.wallTime());
  }

  async finish(): Promise<RouteCalls[]> {
    const { clock, signal } = this.#options;
    this.single.end();
    await sleep(clock, 300, signal).catch(() => {});
    const report = await this.#links.read();
    if (report !== undefined) this.#log.addReport(report, clock.wallTime());
    return attributeCalls(nameTraffic(this.#log.traffic(), this.#links.routeNames), 1).map(summariseRoute);
  }
}
