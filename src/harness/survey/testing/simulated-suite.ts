// Plays a test suite in virtual time. Each request says what its handler does.

import { sleep } from '../../../runtime/clock.ts';
import { VirtualClock } from '../../../runtime/virtual-clock.ts';
import type { ObservedCall, ObservedConnection } from '../../links/call-report.ts';
import { RouteNames } from '../../links/route-names.ts';
import type { SuiteRequest, SuiteResponse, SuiteTraffic } from '../../links/suite/suite-traffic.ts';
import { RouteTable } from '../../result/routes/route-table.ts';
import type { SuiteEnd } from '../../systems/suite/test-suite.ts';
import { type SurveyedSuite, surveySuite } from '../suite/survey-suite.ts';
import type { SurveyLinks } from '../survey-links.ts';

export class SimulatedSuite {
  readonly clock = new VirtualClock(1_000_000);
  readonly calls: ObservedCall[] = [];
  readonly connections: ObservedConnection[] = [];
  traffic!: SuiteTraffic;
  longestWaitMs = 0;
  cpuMs = 0;

  readonly wait = (ms: number): Promise<void> => sleep(this.clock, ms);

  readonly query = async (times = 1, table = 'items'): Promise<void> => {
    for (let at = 0; at < times; at++) {
      await this.wait(0.5);
      const startMs = this.clock.wallTime();
      await this.wait(0.5);
      const call = { from: 'api', to: 'db', protocol: 'postgresql', kind: 'statement', name: `SELECT * FROM ${table}` } as const;
      this.calls.push({ ...call, startMs, endMs: this.clock.wallTime(), requestBytes: 1, responseBytes: 1, connection: 1 });
    }
  };

  readonly connect = async (): Promise<void> => {
    await this.wait(1);
    this.connections.push({
      from: 'api',
      to: 'db',
      connection: 1,
      openedMs: this.clock.wallTime(),
      readyMs: this.clock.wallTime(),
    });
  };

  /** @param work the handler, or its number of queries */
  readonly get = async (
    target: string,
    work: number | (() => Promise<unknown>),
    more: Partial<SuiteRequest & SuiteResponse> = {},
  ): Promise<void> => {
    const askedMs = this.clock.now();
    const end = await this.traffic.admit({ member: 'api', method: 'GET', target, readBody: () => undefined, ...more });
    this.longestWaitMs = Math.max(this.longestWaitMs, this.clock.now() - askedMs);
    await (typeof work === 'number' ? this.query(work) : work());
    await this.wait(1);
    end(more.status === 0 ? undefined : { status: 200, bytes: 100, isStream: false, ...more });
  };
}

const PASSED: SuiteEnd = {
  failure: undefined,
  lastLines: [],
  missed: [],
  hasAskedForDocker: false,
  isPrivate: true,
  otherStatements: 0,
  keptFiles: 0,
  serverFiles: [],
  notes: [],
};

export async function simulateSuite(
  tests: (suite: SimulatedSuite) => Promise<unknown>,
  end: Partial<SuiteEnd> = {},
  maxWaitMs?: number,
): Promise<SurveyedSuite & { readonly suite: SimulatedSuite }> {
  const suite = new SimulatedSuite();
  const { clock, calls, connections } = suite;
  const links: SurveyLinks = {
    routeNames: new RouteNames(),
    routeTable: new RouteTable(),
    serviceOf: (member) => member,
    hasLinks: true,
    unreadLinks: [],
    gaps: [],
    read: () =>
      Promise.resolve({ totals: [], edges: [], calls: calls.splice(0), connections: connections.splice(0), busyShare: 0 }),
    describeRequest() {
      throw new Error('a suite has no generator');
    },
  };
  const startCpuMeter = () => {
    const before = suite.cpuMs;
    return () => new Map([['api', suite.cpuMs - before]]);
  };
  const run = async ({ traffic }: { readonly traffic: SuiteTraffic }): Promise<SuiteEnd> => {
    suite.traffic = traffic;
    await tests(suite);
    return { ...PASSED, ...end };
  };
  const surveyed = surveySuite(
    { run },
    { links, startCpuMeter, clock, signal: new AbortController().signal, folder: '', maxWaitMs, onProgress() {} },
  );
  let isOver = false;
  surveyed.finally(() => (isOver = true)).catch(() => {});
  for (;;) {
    await new Promise(setImmediate);
    if (isOver) return { ...(await surveyed), suite };
    clock.fireNext();
  }
}

export async function repeat(times: number, work: (at: number) => Promise<unknown>): Promise<void> {
  for (let at = 0; at < times; at++) await work(at);
}
