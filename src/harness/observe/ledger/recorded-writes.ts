// Reads the digests of single writes, which links keep only for `recordDetails`. They show repeats, and commits without a reply.

import { shortenStatement } from '../../../telemetry/statement-names.ts';
import type { RecordedCall, RecordedCalls } from '../../links/recorder/records.ts';
import { callKey } from '../../result/parts/calls.ts';
import type { CallAccount } from './call-account.ts';
import type { Ledger } from './ledger.ts';

export interface RecordedWrites {
  /** The writes that the dependency confirmed, even if the caller never got that reply. */
  readonly committed: number;
  /** The number of different values among them. */
  readonly distinct: number;
  /** The committed writes that added something. */
  readonly added: number;
  /** The number of those that had the values of an earlier one. */
  readonly repeats: number;
}

export type FindRecorded = (account: CallAccount) => RecordedWrites | undefined;

/** @param askedMs the wall time at which the links were asked */
export function indexRecordedWrites(
  { calls, statements = [], nowMs }: RecordedCalls,
  ledger: Ledger,
  askedMs: number,
): FindRecorded {
  const { serviceOf } = ledger.roles;
  const committed = [...statements.filter(({ isCumulative }) => isCumulative !== undefined), ...judgeRequests(calls)];
  const byName = Map.groupBy(
    committed.filter(({ startMs }) => startMs - nowMs + askedMs >= ledger.fromMs),
    ({ from, to, name }) => callKey({ from: serviceOf(from), to: serviceOf(to), name }),
  );
  const countDistinct = (writes: typeof committed): number => new Set(writes.map(({ digest }) => digest)).size;
  return ({ call }) => {
    const own = byName.get(callKey({ ...call, name: call.kind === 'statement' ? shortenStatement(call.name) : call.name }));
    const added = own?.filter(({ isCumulative }) => isCumulative) ?? [];
    return (
      own && {
        committed: own.length,
        distinct: countDistinct(own),
        added: added.length,
        repeats: added.length - countDistinct(added),
      }
    );
  };
}

/** A repeated request is harmless if it has the same idempotency key, or if the response shows that it was recognised. */
function judgeRequests(calls: readonly RecordedCall[]): (RecordedCall & { name: string; isCumulative: boolean })[] {
  const succeeded = calls.filter(({ status, fault }) => status !== undefined && status < 400 && fault !== 'answered');
  return [...Map.groupBy(succeeded, ({ route }) => route)].flatMap(([name, own]) => {
    const firsts = new Map(own.toReversed().map((call) => [call.keyDigest ?? call.digest, call]));
    const responses = new Set([...firsts.values()].map(({ responseDigest }) => responseDigest));
    const isRecognised = (call: RecordedCall, first = call): boolean => {
      if (call === first) return false;
      if (call.keyDigest !== undefined || call.status !== first.status) return true;
      return responses.size > 1 ? call.responseDigest === first.responseDigest : !responses.has(call.responseDigest);
    };
    return own.map((call) => ({
      ...call,
      name,
      isCumulative: call.isWrite === true && !isRecognised(call, firsts.get(call.keyDigest ?? call.digest)),
    }));
  });
}
