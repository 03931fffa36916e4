// Sums up the calls of a route's single requests for run.json.

import { known } from '../../../runtime/assert.ts';
import { largestOf, lengthOf, quantileOf } from '../../../runtime/intervals.ts';
import { hideSecrets } from '../../../runtime/secrets.ts';
import { sum } from '../../../runtime/sum.ts';
import { WholeStatements } from '../../../telemetry/statement-names.ts';
import { callKey, type PerRequest, type RouteCalls } from '../../result/parts/calls.ts';
import type { COUNTED_QUANTITIES } from '../../result/documents/causes.ts';
import { packSamples } from '../../result/parts/samples.ts';
import { includeDoubtful, type SingleRequest } from './attribution.ts';
import { type Call, isCounted } from './call.ts';

const MAX_NAMES = 100;
/** Routes repeat the statements that they share. Beyond this size of a route's names, further ones are shortened. */
const MAX_NAME_CHARACTERS = 50_000;
const MAX_EXAMPLE_CALLS = 200;

export const REQUEST_COUNTS: Readonly<
  Record<(typeof COUNTED_QUANTITIES)[number], (request: SingleRequest) => number | undefined>
> = {
  statements: ({ calls }) => calls.filter((call) => isCounted(call) && call.kind === 'statement').length,
  calls: ({ calls }) => calls.filter((call) => isCounted(call) && call.kind === 'call').length,
  rows: ({ calls }) => sum(calls.filter(isCounted), ({ rows = 0 }) => rows),
  'response bytes': ({ responseBytes }) => responseBytes,
};

/** Returns how often a request makes its most frequent statement or call. */
export function countRepeats({ calls }: SingleRequest): number {
  return largestOf([...Map.groupBy(calls.filter(isCounted), callKey).values()].map(({ length }) => length));
}

/** Returns the request with the median duration. */
export function typicalRequest(requests: readonly SingleRequest[]): SingleRequest {
  return known(requests.toSorted((a, b) => lengthOf(a) - lengthOf(b))[requests.length >> 1], 'a route has requests');
}

export function summariseRoute(requests: readonly SingleRequest[], example = typicalRequest(requests)): RouteCalls {
  const grouped = requests.map(({ calls }) => Map.groupBy(calls.filter(isOnConnection), callKey));
  const withDoubt = requests.map(({ calls, doubtful }) =>
    Map.groupBy([...calls, ...doubtful.filter(isCounted)].filter(isOnConnection), callKey),
  );
  const all = [
    ...[example, ...requests].flatMap(({ calls }) => calls),
    ...requests.flatMap(({ doubtful }) => doubtful.filter(isCounted)),
  ].filter(isOnConnection);
  const names = [...Map.groupBy(all, callKey)].slice(0, MAX_NAMES);
  const indexes = new Map(names.map(([key], index) => [key, index]));
  const shown = example.calls.flatMap((call) => {
    const index = indexes.get(callKey(call));
    return index === undefined ? [] : [{ index, startMs: call.fromMs - example.fromMs, durationMs: lengthOf(call) }];
  });
  const omitted = example.calls.filter(isOnConnection).length - Math.min(shown.length, MAX_EXAMPLE_CALLS);
  const responseBytes = requests.flatMap((each) => each.responseBytes ?? []);
  const statements = new WholeStatements(MAX_NAME_CHARACTERS);
  const pack = (quantity: keyof typeof REQUEST_COUNTS) =>
    packSamples(requests.flatMap((each) => REQUEST_COUNTS[quantity](each) ?? []));
  return {
    load: example.load,
    name: hideSecrets(example.name),
    requests: requests.length,
    ...(responseBytes.length > 0 && { responseBytes: rangeOf(responseBytes) }),
    calls: rangeWithDoubt(requests, ({ calls }) => calls.filter(isCounted).length),
    ...(requests.some(({ doubtful }) => doubtful.some(isCounted)) && { open: true as const }),
    samples: { statements: pack('statements'), calls: pack('calls'), rows: pack('rows') },
    byName: names.map(([key, calls]) => {
      const { from, to, protocol, kind, name, role } = known(calls[0], 'a name has calls');
      const forwardedTo = [...new Set(calls.flatMap((call) => call.forwardedTo ?? []))];
      const perRequest = (value: (call: Call) => number): PerRequest => ({
        ...rangeOf(grouped.map((byKey) => sum(byKey.get(key) ?? [], value))),
        max: largestOf(withDoubt.map((byKey) => sum(byKey.get(key) ?? [], value))),
      });
      return {
        from,
        to,
        protocol,
        kind,
        name: statements.keep(hideSecrets(name)),
        ...(role !== undefined && { role }),
        ...(forwardedTo.length > 0 && { forwardedTo }),
        calls: perRequest(() => 1),
        ...(calls.some(({ rows }) => rows !== undefined) && { rows: perRequest(({ rows = 0 }) => rows) }),
        ...(calls.some(({ affectedRows }) => affectedRows !== undefined) && {
          affectedRows: perRequest(({ affectedRows = 0 }) => affectedRows),
        }),
        responseBytes: perRequest((call) => call.responseBytes),
      };
    }),
    example: { durationMs: lengthOf(example), calls: shown.slice(0, MAX_EXAMPLE_CALLS), ...(omitted > 0 && { omitted }) },
  };
}

function isOnConnection(call: Call): call is Call & { readonly kind: 'statement' | 'call' } {
  return call.kind !== 'connect';
}

export function rangeOf(values: readonly number[]): PerRequest {
  return { min: quantileOf(values, 0), median: quantileOf(values, 0.5), max: quantileOf(values, 1) };
}

/** The lowest and the middle value have only what is certainly the requests' own. The highest also has what is doubtful. */
export function rangeWithDoubt(requests: readonly SingleRequest[], valueOf: (request: SingleRequest) => number): PerRequest {
  return { ...rangeOf(requests.map(valueOf)), max: largestOf(requests.map((request) => valueOf(includeDoubtful(request)))) };
}
