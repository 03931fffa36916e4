// Reads a healthy run. Its load shows who connects to whom, and its survey of the routes shows which dependencies a load leaves alone.

import { medianOf } from '../../../runtime/median.ts';
import { shortenStatement } from '../../../telemetry/statement-names.ts';
import { describeReason } from '../../report/text/verdict/reason-sentences.ts';
import type { Details, LinkCall, LinkStatement } from '../../result/documents/details.ts';
import type { CallFigures } from '../../result/parts/calls.ts';
import { type Effect, isExact, type LedgerResult } from '../../result/parts/ledger.ts';
import type { LogPattern } from '../../result/parts/members.ts';
import type { ValidScenario } from '../../scenario/valid-scenario.ts';
import { CLIENT } from '../../links/rule.ts';
import type { Member } from '../../systems/running-system.ts';
import { reasonsFor } from '../../verdict/decide.ts';
import { callsOn, within } from './call-lists.ts';
import {
  describeHealthyFailures,
  groupAssertions,
  groupCalls,
  mostlyFails,
  type Operation,
  type OperationId,
} from './operations.ts';
import { type JointWrites, learnJointWrites } from './half-done-requests.ts';
import type { Played } from './player.ts';
import { type DependencyUse, findFronts, hasUnreadTraffic, observeUse, whyTableUnused } from './route-use.ts';
import type { Dependency } from './row-plan.ts';
import { keepsConnections, exchangedBytes, membersOf, totalTraffic } from './traffic.ts';
import { hasUniqueUsers, MAX_FLOW_MS } from './variant.ts';

export interface Survey {
  readonly dependencies: readonly Dependency[];
  /** Members of services with several members, if the service has any traffic. */
  readonly replicas: readonly Member[];
  /** The background work of the healthy run. */
  readonly ledger: LedgerResult | undefined;
  /** The background writes that the rows count. */
  readonly effects: readonly Effect[];
  /** The writes that the requests themselves make together. */
  readonly jointWrites: readonly JointWrites[];
  /** The errors and warnings that members log without any fault. */
  readonly logPatterns: readonly LogPattern[];
  /** One member of each service that makes such writes. */
  readonly workers: readonly Member[];
  /** Time from the start of the load until each of these writes had been made once, rounded down to half seconds. */
  readonly workStartMs: number;
  /** Services to which the load connects. */
  readonly fronts: readonly string[];
  /** Services that had no connection with anybody. */
  readonly unconnected: readonly string[];
  readonly operations: readonly Operation[];
  readonly assertions: readonly Operation[];
  readonly hasChecks: boolean;
  /** Whether faults act on packets, and not on links. */
  readonly isOnPackets: boolean;
  /** Whether the user wants a silence to drop packets, although other faults act on links. */
  readonly dropsPackets?: boolean | undefined;
  /** Usual duration of the longest operation or flow, with its pauses. It is rounded down, so that quick ones give 0. */
  readonly flowMs: number;
  /** Why the rows cannot change the rate of the load. Undefined if they can. */
  readonly whyRateFixed: string | undefined;
  /** Time from the start of the load until the operations worked. */
  readonly startMs: number;
  /** Returns the time that the slowest member of a service needed to become ready. */
  startMsOf(service: string): number;
  /** Returns what the survey of the routes says about the use of a dependency by a load. Undefined if it says nothing. */
  useBy(load: string, dependency: Dependency): DependencyUse | undefined;
  /** Returns the evidence that an operation runs no statement on a table. Undefined if it does, or if that is not known. */
  whyTableUnused(operation: OperationId, dependency: Dependency, table: string): string | undefined;
  /** Returns the HTTP and gRPC calls of a dependency since the operations worked. Empty for other protocols and for TLS. */
  callsOf(dependency: Dependency): readonly LinkCall[];
  /** Returns the recorded statements to a database since the operations worked. */
  statementsOf(dependency: Dependency): readonly LinkStatement[];
  /** Returns the number of statements on each table of a database. */
  tablesOf(dependency: Dependency): ReadonlyMap<string, number>;
  /** Whether the link saw TLS, whose calls it can neither read nor change. */
  isEncrypted(dependency: Dependency): boolean;
  /** Whether the two services exchanged bytes whose calls no link has read. */
  hasUnreadTraffic(dependency: Dependency): boolean;
  /** Returns the totals of the statements, commands or routes that the link has read. */
  figuresOf(dependency: Dependency): readonly CallFigures[];
  /** Whether the two services exchanged any bytes while the survey's loads ran. */
  hasTraffic(dependency: Dependency): boolean;
  /** Returns the services that a load's requests may reach, directly or through others. */
  servicesOf(load: string): ReadonlySet<string>;
}

export interface SurveyRun extends Played {
  /** Time before which the system was still starting. Earlier calls are ignored. */
  readonly readyMs: number;
}

/** Returns why the system is not healthy enough to be tested, or undefined. @param isJob whether a member may end */
export function surveyProblem(run: SurveyRun, { loads }: ValidScenario, isJob: (member: string) => boolean): string | undefined {
  const { result } = run;
  const casualty = result.casualties?.find(({ member }) => !isJob(member));
  if (casualty !== undefined) return casualty.reason;
  const wrong = reasonsFor(result).find(
    ({ kind }) => kind === 'violation' || kind === 'unfinished-work' || kind === 'doubtful-work',
  );
  if (wrong !== undefined) return `without any fault, ${describeReason(wrong, result)}`;
  const details = sinceReady(run);
  const whole = details.calls.filter(({ kind }) => kind !== 'step');
  const broken = [...groupCalls(whole, loads), ...groupAssertions(details, loads)].find(mostlyFails);
  if (broken === undefined) return undefined;
  // A request says more than the flow or the check that fails with it.
  const cause = groupCalls(details.calls, loads).find((each) => each.load === broken.load && mostlyFails(each)) ?? broken;
  return `\`${cause.name}\` fails without any fault: ${describeHealthyFailures(cause)}`;
}

function sinceReady({ details, readyMs }: SurveyRun): Details {
  return {
    ...details,
    calls: details.calls.filter(({ startMs }) => startMs >= readyMs),
    checks: details.checks?.filter(({ atMs }) => atMs >= readyMs),
  };
}

export function readSurvey(run: SurveyRun, scenario: ValidScenario, members: readonly Member[]): Survey {
  const details = sinceReady(run);
  const last = details.traffic.at(-1);
  const services = [...new Set(members.map(({ service }) => service))];
  const ids = (service: string) => membersOf(service, members);
  const dials = ({ from, to }: Dependency) =>
    last?.directions.some((each) => each.isDialler && ids(from).includes(each.from) && ids(to).includes(each.to)) === true;
  const dependencies = services
    .flatMap((from) => services.map((to) => ({ from, to })))
    .filter((pair) => pair.from !== pair.to && dials(pair))
    .map((pair) => ({ ...pair, isShortLived: !keepsConnections(details.traffic, ids(pair.from), ids(pair.to)) }));
  const fronts = services.filter((service) => totalTraffic(last, [CLIENT], ids(service)).bytes > 0);
  const isConnected = (service: string) =>
    fronts.includes(service) || dependencies.some(({ from, to }) => from === service || to === service);
  const whole = groupCalls(
    details.calls.filter(({ kind }) => kind !== 'step'),
    scenario.loads,
  );
  const flowMs = Math.max(0, ...whole.map(({ calls }) => medianOf(calls.map(({ startMs, endMs }) => endMs - startMs))));
  const useBy: Survey['useBy'] = (load, dependency) => observeUse(run, load, dependency, members);
  const assertions = groupAssertions(details, scenario.loads);
  const { ledger } = run.result;
  const entries = ledger?.entries.filter(({ effect }) => isExact(effect)) ?? [];
  const working = new Set(entries.map(({ effect }) => effect.from));
  return {
    dependencies,
    ledger,
    effects: entries.map(({ effect }) => effect),
    jointWrites: learnJointWrites(run.result.calls?.routes ?? [], details, members),
    logPatterns: run.result.logPatterns ?? [],
    workers: [...working].flatMap((name) => members.find(({ service }) => service === name) ?? []),
    workStartMs: Math.floor(Math.max(0, ...entries.map(({ firstMs = 0 }) => firstMs)) / 500) * 500,
    replicas: members.filter(({ service }) => ids(service).length > 1 && isConnected(service)),
    fronts,
    unconnected: services.filter((service) => !isConnected(service)),
    operations: groupCalls(details.calls, scenario.loads),
    assertions,
    isOnPackets: last?.isOnPackets ?? false,
    hasChecks: assertions.some(({ assertion }) => assertion === 'check'),
    flowMs: Math.min(MAX_FLOW_MS, Math.floor(flowMs / 500) * 500),
    whyRateFixed: Object.values(scenario.loads).some(hasUniqueUsers)
      ? 'each user needs a row of data, so the rate cannot change'
      : undefined,
    startMs: run.readyMs,
    startMsOf: (service) =>
      Math.max(0, ...(details.starts ?? []).filter(({ member }) => ids(service).includes(member)).map(({ tookMs }) => tookMs)),
    useBy,
    whyTableUnused: (operation, { to }, table) => whyTableUnused(run, operation, to, table),
    callsOf: (dependency) => within(callsOn(dependency, details.linkCalls ?? [], members), [run.readyMs, Infinity]),
    statementsOf: (dependency) => within(callsOn(dependency, details.statements ?? [], members), [run.readyMs, Infinity]),
    tablesOf: (dependency) => countByTable(dependency, run),
    isEncrypted: ({ from, to }) =>
      (run.result.links ?? []).some(
        (link) => ids(from).includes(link.from) && ids(to).includes(link.to) && link.protocols.includes('tls'),
      ) ||
      (run.result.calls?.dependencies ?? []).some((each) => each.from === from && each.to === to && each.unread?.includes('tls')),
    hasUnreadTraffic: (dependency) => hasUnreadTraffic(run, dependency, members),
    figuresOf: ({ from, to }) => (run.result.calls?.byName ?? []).filter((each) => each.from === from && each.to === to),
    hasTraffic: ({ from, to }) => exchangedBytes([details.traffic[0], last], ids(from), ids(to)) > 0,
    servicesOf(load) {
      const reached = new Set(findFronts(run, load, fronts));
      for (const service of reached)
        for (const each of dependencies) if (each.from === service && useBy(load, each)?.isUsed !== false) reached.add(each.to);
      return reached;
    },
  };
}

/** Whether a worker may take its jobs from this dependency: another service uses it too, and no result goes there. */
export function isJobQueue({ from, to }: Dependency, survey: Survey): boolean {
  const results = survey.effects.filter((effect) => effect.from === from);
  const isShared = survey.dependencies.some((each) => each.to === to && each.from !== from);
  const isWorker = results.length > 0 && !survey.fronts.includes(from);
  return isWorker && isShared && survey.hasTraffic({ from, to }) && results.every((effect) => effect.to !== to);
}

function countByTable({ from, to }: Dependency, { result, details: { statements = [] } }: SurveyRun): Map<string, number> {
  const tablesByName = new Map(statements.map(({ name, tables }) => [name, tables]));
  const counts = new Map<string, number>();
  for (const { name, calls } of result.calls?.byName.filter((each) => each.from === from && each.to === to) ?? [])
    for (const table of tablesByName.get(shortenStatement(name)) ?? []) counts.set(table, (counts.get(table) ?? 0) + calls);
  return counts;
}
