import { UNKNOWN_RECORDS } from '../../history/initial-reads.ts';
import { DELIVERIES, type Delivery } from '../../history/promises.ts';
import { checkLog } from '../log/check-log.ts';
import { LogSink } from '../log/log-sink.ts';
import type { Checker, Examination } from './checker.ts';

export const log: Checker<Delivery> = {
  model: 'log',
  examine: ({ initial }) => examine('exactly-once', initial),
  weaker: DELIVERIES,
  examineWeaker: ({ consistency, initial }) => examine(consistency, initial),
};

function examine(promise: Delivery, [initial]: readonly unknown[]): Examination {
  const sink = new LogSink();
  return { sink, check: async ({ memberValues }) => [checkLog(sink, promise, initial === UNKNOWN_RECORDS, memberValues)] };
}
