// Finds the routes whose failed requests have committed some of their writes, and not the others.

import { formatCount, plural } from '../../../runtime/numbers.ts';
import { sum } from '../../../runtime/sum.ts';
import { shortenStatement } from '../../../telemetry/statement-names.ts';
import { quoteCall } from '../../observe/ledger/ledger-sentences.ts';
import { describeWrite, nameCall } from '../../observe/ledger/write-traits.ts';
import type { Details } from '../../result/documents/details.ts';
import { callKey, type RouteCalls } from '../../result/parts/calls.ts';
import type { Member } from '../../systems/running-system.ts';
import { callsOn } from './call-lists.ts';
import { failuresAmong, type Operation } from './operations.ts';

type RouteWrite = RouteCalls['byName'][number];

interface Recorded {
  readonly statements?: Readonly<Details['statements']>;
  readonly linkCalls?: Readonly<Details['linkCalls']>;
}

/** Two or more writes that each request of a route makes, and that nothing else makes. */
export interface JointWrites extends Pick<RouteCalls, 'load' | 'name'> {
  readonly writes: readonly RouteWrite[];
}

interface DisturbedRun extends Recorded {
  readonly survey: { readonly jointWrites: readonly JointWrites[] };
  readonly operations: readonly Operation[];
  readonly members: readonly Member[];
}

/** @param recorded the calls of the healthy run that has shown these routes */
export function learnJointWrites(routes: readonly RouteCalls[], recorded: Recorded, members: readonly Member[]): JointWrites[] {
  const uses = Map.groupBy(
    routes.flatMap(({ byName }) => byName),
    callKey,
  );
  return routes.flatMap(({ load, name, byName }) => {
    const own = byName.filter((each) => isSteadyWrite(each) && uses.get(callKey(each))?.length === 1);
    return [...Map.groupBy(own, (each) => countRequests(each, recorded, members))]
      .filter(([requests, writes]) => requests > 0 && writes.length > 1)
      .map(([, writes]) => ({ load, name, writes }));
  });
}

export function describeHalfDoneRequests(run: DisturbedRun): string[] {
  return run.survey.jointWrites.flatMap(({ load, name, writes }) => {
    const counted = writes
      .map((write) => ({ name: shortenStatement(write.name), requests: countRequests(write, run, run.members) }))
      .toSorted((a, b) => b.requests - a.requests);
    const most = counted[0];
    const least = counted.at(-1);
    const failed = sum(run.operations, (each) => (each.load === load ? failuresAmong(each.calls).length : 0));
    if (most === undefined || least === undefined || most.requests === least.requests || failed === 0) return [];
    const requests = plural(Math.min(failed, most.requests - least.requests), 'failed request');
    return `up to ${requests} of \`${name}\` left writes half done: ${quoteCall(most)} was confirmed ${plural(most.requests, 'time')}, and ${quoteCall(least)} only ${formatCount(least.requests)}. Make both in one transaction, or undo the first when the second fails.`;
  });
}

function isSteadyWrite(call: RouteWrite): boolean {
  const write = describeWrite(call);
  // A key that is only set may be a cache's.
  if (write === undefined || (write.store === 'redis' && !write.isCumulative)) return false;
  return call.calls.min > 0 && call.calls.min === call.calls.max;
}

/** Returns the number of requests that the confirmed writes are enough for. A write that was rolled back does not count. */
function countRequests(write: RouteWrite, { statements = [], linkCalls = [] }: Recorded, members: readonly Member[]): number {
  const name = write.kind === 'statement' ? shortenStatement(write.name) : nameCall(write);
  const committed = statements.filter((each) => each.name === name && each.isCumulative !== undefined);
  const succeeded = linkCalls.filter(({ route, status }) => route === name && status !== undefined && status < 400);
  return Math.floor(callsOn(write, [...committed, ...succeeded], members).length / write.calls.min);
}
