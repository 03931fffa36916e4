// Says which calls of a worker the ledger has left out because of their names.

import { namesInShort } from '../../../runtime/numbers.ts';
import { isReadByName } from '../../links/recorder/request-traits.ts';
import { MIN_CALLS } from './activity.ts';
import type { Ledger } from './ledger.ts';

/** @param hideValues returns the name of a call without the values in its path */
export function describeAssumedReads({ accounts, roles }: Ledger, hideValues: (to: string, name: string) => string): string[] {
  const reads = accounts
    .filter(({ call, calls }) => call.kind === 'call' && calls.total >= MIN_CALLS && roles.isWorker(call.from))
    .map(({ call }) => call)
    .filter(({ protocol, name }) => isReadByName(protocol === 'grpc' ? `POST ${name}` : name));
  return [...Map.groupBy(reads, ({ from }) => from)].map(([worker, calls]) => {
    const names = namesInShort([...new Set(calls.map(({ to, name }) => `\`${hideValues(to, name)}\``))]);
    return `\`${worker}\` calls ${names}. A call with such a name is assumed to only read, so it is not counted as background work. If it changes data, check that with \`verify\`.`;
  });
}
