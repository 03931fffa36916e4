// Reads from the survey of the routes which dependencies a load uses.

import { plural } from '../../../runtime/numbers.ts';
import { sum } from '../../../runtime/sum.ts';
import { shortenStatement } from '../../../telemetry/statement-names.ts';
import { callKey, linkName } from '../../result/parts/calls.ts';
import type { RouteFigures } from '../../result/parts/survey.ts';
import type { Member } from '../../systems/running-system.ts';
import { callsOn } from './call-lists.ts';
import type { OperationId } from './operations.ts';
import type { Played } from './player.ts';
import type { Dependency } from './row-plan.ts';
import { exchangedBytes, membersOf } from './traffic.ts';

export type DependencyUse = { readonly isUsed: true } | { readonly isUsed: false; readonly evidence: string };

/** Returns what a healthy run says about the use of a dependency by a load. Undefined without a witness for either answer. */
export function observeUse(
  run: Played,
  load: string,
  dependency: Dependency,
  members: readonly Member[],
): DependencyUse | undefined {
  const { result, details } = run;
  const all = result.survey?.routes ?? [];
  const routes = readExactRoutes(run, load);
  // A single load has no other from which a failure could spread, so only the row `slow` judges its use.
  if (routes === undefined || all.length === routes.length) return undefined;
  const isLink = (link: Dependency): boolean => linkName(link) === linkName(dependency);
  const links = routes.map((route) => route.links.find(isLink));
  if (links.every((link) => link !== undefined)) return { isUsed: true };
  if (links.some((link) => link !== undefined)) return undefined;

  // Unread traffic has no names, so the survey must have seen it for another route.
  if (hasUnreadTraffic(run, dependency, members) && !all.some(({ figures }) => figures?.links.some(isLink))) return undefined;

  // The survey's requests are warm. A first request may have filled a cache, which the route must fill again some time.
  const othersMs = findCallsOfNoRoute(run, dependency, members);
  const own = details.calls.filter((call) => call.load === load);
  if (othersMs.some((atMs) => own.some(({ startMs, endMs }) => startMs <= atMs && atMs <= endMs))) return { isUsed: true };
  // A timer or a worker may make calls on which the load depends.
  if (othersMs.length > 0) return undefined;
  // The survey does not count what a request sends through an open stream.
  if (callsOn(dependency, details.linkCalls ?? [], members).some(({ endMs }) => endMs === undefined)) return undefined;
  const sent = sum(all, (route) => (route.load === load ? route.sent - route.failed : 0));
  return {
    isUsed: false,
    evidence: `\`${dependency.from}\` made no call to \`${dependency.to}\` for ${plural(sent, 'request')} that ran alone`,
  };
}

/** Whether two services have exchanged bytes whose calls no link has read, as behind TLS, in an open stream or without links. */
export function hasUnreadTraffic(
  { result, details: { traffic } }: Played,
  dependency: Dependency,
  members: readonly Member[],
): boolean {
  const totals = result.calls?.dependencies.find((each) => linkName(each) === linkName(dependency));
  const bytes = exchangedBytes(
    [traffic[0], traffic.at(-1)],
    membersOf(dependency.from, members),
    membersOf(dependency.to, members),
  );
  return bytes > 0 && (totals === undefined || totals.calls === 0 || totals.unread !== undefined);
}

/** Returns the evidence that an operation runs no statement on a table of `database`, or undefined. */
export function whyTableUnused(
  { result, details }: Played,
  { load, operation, name: column }: OperationId,
  database: string,
  table: string,
): string | undefined {
  // A load of one request names its route as the matrix does, and not by the operation.
  const isOwn = (each: { readonly load: string; readonly name: string }): boolean =>
    each.load === load && (each.name === operation || [each.name, `${load}: ${each.name}`].includes(column));
  const route = result.calls?.routes.find(isOwn);
  if (route === undefined || result.survey?.routes.find(isOwn)?.open !== undefined) return undefined;
  const mayUse = ({ name }: { readonly name: string }): boolean => {
    const shortName = shortenStatement(name);
    const same = details.statements?.filter((each) => each.name === shortName) ?? [];
    return same.length === 0 || same.some(({ tables }) => tables.includes(table));
  };
  const sent = route.byName.filter(
    ({ to, forwardedTo = [], role }) => [to, ...forwardedTo].includes(database) && role === undefined,
  );
  if (sent.some(mayUse)) return undefined;
  return `${plural(route.requests, 'single request')} ran no query on the table \`${table}\``;
}

/** Returns the services of `fronts` to which a load may send its requests. */
export function findFronts(run: Played, load: string, fronts: readonly string[]): readonly string[] {
  const ofRoute = ({ links, cpuMs = {} }: RouteFigures): readonly string[] => {
    const reached = fronts.filter((service) => service in cpuMs || links.some(({ from }) => from === service));
    return reached.length > 0 ? reached : fronts;
  };
  return readExactRoutes(run, load)?.flatMap(ofRoute) ?? fronts;
}

/** Returns the figures of each route of a load. Undefined if it has no route, or if one is open or has failed. */
function readExactRoutes({ result }: Played, load: string): RouteFigures[] | undefined {
  const routes = result.survey?.routes.filter((route) => route.load === load) ?? [];
  const exact = routes.flatMap(({ figures, open, failed }) => (open === undefined && failed === 0 ? (figures ?? []) : []));
  return exact.length > 0 && exact.length === routes.length ? exact : undefined;
}

/** Returns the first time of each statement or call that the load has seen, and that no surveyed route makes. NaN if not recorded. */
function findCallsOfNoRoute(
  { result: { calls }, details }: Played,
  dependency: Dependency,
  members: readonly Member[],
): number[] {
  const ofRoutes = new Set(calls?.routes.flatMap(({ byName }) => byName.map(callKey)));
  const statements = callsOn(dependency, details.statements ?? [], members);
  const requests = callsOn(dependency, details.linkCalls ?? [], members);
  return (calls?.byName ?? [])
    .filter((each) => linkName(each) === linkName(dependency) && each.role !== 'control' && !ofRoutes.has(callKey(each)))
    .flatMap(({ name, protocol }) => {
      const shortName = shortenStatement(name);
      const statement = statements.find((each) => each.name === shortName);
      // A driver reads the server's version and catalogue when it first connects.
      const isOfDriver = protocol !== 'redis' && statement?.tables.every((table) => table.startsWith('pg_')) === true;
      return isOfDriver ? [] : [(statement ?? requests.find(({ route }) => route === name))?.startMs ?? NaN];
    });
}
