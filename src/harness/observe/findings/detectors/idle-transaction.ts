// Detects a service that keeps a transaction open while it does something else.

import { lengthOf, overlapWith, quantileOf, totalMs } from '../../../../runtime/intervals.ts';
import { plural } from '../../../../runtime/numbers.ts';
import { sum } from '../../../../runtime/sum.ts';
import { callKey } from '../../../result/parts/calls.ts';
import { type Detection, type Detector, type Evidence, MIN_MS, noiseMs } from '../detector.ts';
import { named, time } from '../format.ts';
import { type IdleTime, idleTimesOf, transactionsOf } from '../transactions.ts';

const MIN_TRANSACTIONS = 3;
/** A busy service is late after every statement. An idle time counts only if it is this many times as long as the others. */
const MIN_CONTRAST = 5;
/** Smallest share of the requests' time. It is lower than for other causes, because the transaction harms other requests too. */
const MIN_SHARE = 0.2;

export const idleTransaction: Detector = {
  kind: 'idle-transaction',
  sources: ['links'],
  detect(evidence) {
    const { links } = evidence.sample;
    if (links?.minMs !== 0) return [];
    // Take all calls, because the COMMIT may follow the response.
    const inRequestsMs = overlapWith(links.sent);
    const awaited = new Set(links.calls);
    const all = transactionsOf(evidence.activity.calls)
      .flatMap(idleTimesOf)
      .filter((idle) => awaited.has(idle.after) && inRequestsMs(idle) >= lengthOf(idle) / 2);
    return [...Map.groupBy(all, ({ after }) => callKey(after)).values()].flatMap((own) => detectionOf(own, all, evidence));
  },
};

function detectionOf(own: readonly IdleTime[], all: readonly IdleTime[], evidence: Evidence): Detection[] {
  const [first] = own;
  const usualMs = quantileOf(own.map(lengthOf), 0.25);
  if (first === undefined || own.length < MIN_TRANSACTIONS || usualMs < MIN_MS) return [];
  const { from: service, to, name } = first.after;
  const others = all.filter(({ after }) => after.from === service && after.name !== name).map(lengthOf);
  const usualOfOthersMs = others.length > 0 ? MIN_CONTRAST * quantileOf(others, 0.75) : noiseMs(evidence);
  // Some drivers send BEGIN and the first statement together, which shows nothing of how busy the service is.
  const isClear = usualMs >= usualOfOthersMs && quantileOf(own.map(lengthOf), 0) >= MIN_MS / 2;
  if (
    !isClear ||
    totalMs(own) < MIN_SHARE * sum(evidence.sample.links?.sent ?? [], (each) => Math.min(lengthOf(each), 2 * usualMs))
  )
    return [];
  return [
    {
      service,
      subject: name,
      peer: to,
      sentence: `${named(service)} leaves a transaction idle for ${time(quantileOf(own.map(lengthOf), 0.5))} after ${named(name)}`,
      evidence: [
        `That is the median of ${plural(own.length, 'transaction')} in ${named(to)}. Each holds its connection and its locks meanwhile.`,
        'End the transaction before the slow work, or begin it afterwards.',
      ],
      steps: [],
      totalMs: totalMs(own),
    },
  ];
}
