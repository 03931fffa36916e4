// The survey is a healthy run. It shows who connects to whom. Its loads run one after another, so it also shows which
// dependencies a load leaves alone.

import { medianOf } from '../../../runtime/median.ts';
import { plural } from '../../../runtime/numbers.ts';
import type { Details } from '../../result/documents/details.ts';
import type { ValidScenario } from '../../scenario/valid-scenario.ts';
import { CLIENT } from '../../systems/links/rule.ts';
import type { Member } from '../../systems/running-system.ts';
import { countCalls, describeFailures, failuresAmong, groupCalls, type Operation } from './operations.ts';
import type { Played } from './player.ts';
import type { Dependency } from './rows.ts';
import { membersOf, readingAt, totalTraffic, trafficBetween } from './traffic.ts';
import { type LoadWindow, MAX_FLOW_MS } from './variant.ts';

export interface Survey {
  readonly dependencies: readonly Dependency[];
  /** Members of services with several members, if the service has any traffic. */
  readonly replicas: readonly Member[];
  /** Services to which the load connects. */
  readonly fronts: readonly string[];
  /** Services that had no connection with anybody. */
  readonly unconnected: readonly string[];
  readonly operations: readonly Operation[];
  /** Usual duration of the longest operation or flow, with its pauses. It is rounded down, so that quick ones give 0. */
  readonly flowMs: number;
  /** Returns what the traffic of a dependency says about its use by a load. Undefined if it says nothing. */
  useBy(load: string, dependency: Dependency): DependencyUse | undefined;
}

export type DependencyUse = { readonly isUsed: true } | { readonly isUsed: false; readonly evidence: string };

/** Time without load at the start, which shows traffic that no request causes. */
const IDLE_MS = 1_200;
const ALONE_MS = 2_000;
/** Time between two loads. It is longer than the interval between two readings of the traffic. */
const GAP_MS = 1_200;
const TOGETHER_MS = 4_000;
/** With more loads than this, the loads run together. */
const MAX_ALONE = 12;
const MIN_CALLS = 5;

export function surveyWindows({ loads }: ValidScenario): Record<string, LoadWindow> {
  const names = Object.keys(loads);
  const isAlone = names.length > 1 && names.length <= MAX_ALONE;
  const windowAt = (at: number): LoadWindow =>
    isAlone ? { startMs: IDLE_MS + at * (ALONE_MS + GAP_MS), durationMs: ALONE_MS } : { startMs: 0, durationMs: TOGETHER_MS };
  return Object.fromEntries(names.map((name, at) => [name, windowAt(at)]));
}

/** Returns why the system is not healthy enough to be tested, or undefined. */
export function surveyProblem({ result, details }: Played, { loads }: ValidScenario): string | undefined {
  const [casualty] = result.casualties ?? [];
  if (casualty !== undefined) return casualty.reason;
  const whole = details.calls.filter(({ kind }) => kind !== 'step');
  const broken = groupCalls(whole, loads).find(({ calls }) => {
    const { failed, tried } = countCalls(calls);
    return failed > tried / 2;
  });
  return broken && `\`${broken.name}\` fails without any fault: ${describeFailures(broken.calls)}`;
}

export function readSurvey({ details }: Played, scenario: ValidScenario, members: readonly Member[]): Survey {
  const last = details.traffic.at(-1);
  const services = [...new Set(members.map(({ service }) => service))];
  const ids = (service: string) => membersOf(service, members);
  const dials = ({ from, to }: Dependency) =>
    last?.directions.some((each) => each.isDialler && ids(from).includes(each.from) && ids(to).includes(each.to)) === true;
  const dependencies = services
    .flatMap((from) => services.map((to) => ({ from, to })))
    .filter((pair) => pair.from !== pair.to && dials(pair))
    .map((pair) => ({ ...pair, isShortLived: totalTraffic(last, ids(pair.from), ids(pair.to)).open === 0 }));
  const fronts = services.filter((service) => totalTraffic(last, [CLIENT], ids(service)).bytes > 0);
  const isConnected = (service: string) =>
    fronts.includes(service) || dependencies.some(({ from, to }) => from === service || to === service);
  const whole = groupCalls(
    details.calls.filter(({ kind }) => kind !== 'step'),
    scenario.loads,
  );
  const flowMs = Math.max(0, ...whole.map(({ calls }) => medianOf(calls.map(({ startMs, endMs }) => endMs - startMs))));
  const windows = surveyWindows(scenario);
  return {
    dependencies,
    replicas: members.filter(({ service }) => ids(service).length > 1 && isConnected(service)),
    fronts,
    unconnected: services.filter((service) => !isConnected(service)),
    operations: groupCalls(details.calls, scenario.loads),
    flowMs: Math.min(MAX_FLOW_MS, Math.floor(flowMs / 500) * 500),
    useBy: (load, dependency) => observeUse(details, load, windows[load], dependency, members),
  };
}

function observeUse(
  { calls, traffic }: Details,
  load: string,
  window: LoadWindow | undefined,
  { from, to }: Dependency,
  members: readonly Member[],
): DependencyUse | undefined {
  if (window === undefined || window.startMs === 0) return undefined;
  const bytesBetween = (startMs: number, endMs: number) =>
    trafficBetween([readingAt(traffic, startMs), readingAt(traffic, endMs)], membersOf(from, members), membersOf(to, members))
      .bytes;
  const endMs = readingAt(traffic, window.startMs + window.durationMs + GAP_MS)?.atMs ?? 0;
  const own = calls.filter((call) => call.load === load);
  const covered = own.filter((call) => call.endMs <= endMs);
  if (bytesBetween(window.startMs, endMs) > 0) {
    // Traffic proves a use only if nothing else can have caused it.
    const isAlone = calls.every(
      (call) => call.load === load || call.endMs <= window.startMs - GAP_MS / 2 || call.startMs >= endMs,
    );
    const isOneOperation = new Set(own.map(({ operation }) => operation)).size === 1;
    return isAlone && isOneOperation && bytesBetween(0, IDLE_MS) === 0 ? { isUsed: true } : undefined;
  }
  const isTold =
    covered.length >= Math.max(MIN_CALLS, own.length / 2) &&
    own.every(({ kind }) => kind !== 'step' || covered.length === own.length);
  if (!isTold || failuresAmong(covered).length > 0 || (traffic[0]?.atMs ?? Infinity) > window.startMs) return undefined;
  return {
    isUsed: false,
    evidence: `while only its load ran, \`${from}\` sent no byte to \`${to}\` for ${plural(covered.length, 'request')}`,
  };
}
