// Counts the bytes that a route exchanges with each database. Wider rows show in no other count.

import { sum } from '../../../../../runtime/sum.ts';
import { shortenStatement } from '../../../../../telemetry/statement-names.ts';
import type { SingleRequest } from '../../../../observe/calls/attribution.ts';
import { type Call, isCounted } from '../../../../observe/calls/call.ts';
import { linkName } from '../../../../result/parts/calls.ts';
import { type CountSamples, selectRisen } from './count-samples.ts';
import type { CountedRoute } from './counted-routes.ts';

export function sampleStatementBytes({ base, head }: CountedRoute): CountSamples[] {
  const links = new Map(head.requests.flatMap(listStatements).map((call) => [linkName(call), call]));
  return [...links.values()].map(({ from, to }) => {
    const onLink = (request: SingleRequest): Call[] =>
      listStatements(request).filter((call) => call.from === from && call.to === to);
    const before = base.requests.map(onLink);
    const after = head.requests.map(onLink);
    return {
      quantity: 'link bytes',
      link: { from, to },
      before: before.map(countBytes),
      after: after.map(countBytes),
      explain: (change) =>
        change.head < change.base
          ? undefined
          : { ...change, note: `The largest rise is that of ${findWidest(before, selectRisen(after, change))}` },
    };
  });
}

function listStatements({ calls }: SingleRequest): Call[] {
  return calls.filter((call) => isCounted(call) && call.kind === 'statement');
}

function countBytes(calls: readonly Call[]): number {
  return sum(calls, ({ requestBytes, responseBytes }) => requestBytes + responseBytes);
}

function findWidest(before: readonly Call[][], after: readonly Call[][]): string {
  const inBase = Map.groupBy(before.flat(), ({ name }) => name);
  const rises = [...Map.groupBy(after.flat(), ({ name }) => name)].map(([name, calls]) => ({
    name,
    bytes: countBytes(calls) / after.length - countBytes(inBase.get(name) ?? []) / before.length,
  }));
  return shortenStatement(rises.sort((a, b) => b.bytes - a.bytes)[0]?.name ?? '');
}
