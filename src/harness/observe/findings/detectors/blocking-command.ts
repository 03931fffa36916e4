// Detects a command that occupies the only thread of Redis, so that all other commands wait.

import { plural } from '../../../../runtime/numbers.ts';
import { sum } from '../../../../runtime/sum.ts';
import { callKey } from '../../../result/parts/calls.ts';
import type { Call } from '../../calls/call.ts';
import { costOf, type Detection, type Detector, type Evidence, MIN_SHARE, shareOf } from '../detector.ts';
import { named, percent, time } from '../format.ts';
import { lengthOf, overlapMs, overlapWith, quantileOf, totalMs, unionOf } from '../intervals.ts';
import { meanOf, membersOf } from '../usage.ts';

/** Commands whose time grows with their data. Any other command is slow only while it waits behind one of these. */
const UNBOUNDED =
  /^(KEYS|EVAL|FCALL|EXEC|SORT|FLUSH|SAVE|DEBUG|DEL|M[GS]ET|[HSZ]?SCAN|SMEMBERS|[SZ](UNION|INTER|DIFF)|H(GETALL|KEYS|VALS)|L(RANGE|REM|INDEX|INSERT|POS|TRIM)|[XZ](REV|REM)?RANGE|GEO|BIT|PFMERGE|FT\.|JSON\.)/i;
/** The default limit of the slow log of Redis. */
const MIN_BLOCKING_MS = 10;
const MIN_CALLS = 2;

export const blockingCommand: Detector = {
  kind: 'blocking-command',
  sources: ['links'],
  detect(evidence) {
    // Take the calls of timers and workers too, because requests wait behind those as well.
    const candidates = evidence.activity.calls.filter(
      (call) => call.protocol === 'redis' && UNBOUNDED.test(call.name) && overlapMs(call, evidence.sample.during) > 0,
    );
    const usualMs = (own: readonly Call[]): number => quantileOf(own.map(lengthOf), 0.1);
    const slow = [...Map.groupBy(candidates, callKey).values()]
      .filter((own) => own.length >= MIN_CALLS && usualMs(own) >= MIN_BLOCKING_MS)
      .sort((a, b) => usualMs(b) - usualMs(a));
    return [...Map.groupBy(slow, (own) => own[0]?.to).values()].flatMap(([slowest = []]) => detectionOf(slowest, evidence));
  },
};

function detectionOf(own: readonly Call[], { result, sample, steps: all }: Evidence): Detection[] {
  const { from: service, to, name } = own[0] as Call;
  const blockedMs = overlapWith(own);
  const steps = all.filter((step) => step.call?.to === to && blockedMs(step) >= lengthOf(step) / 2);
  if (costOf(steps, sample) < MIN_BLOCKING_MS || shareOf(steps, sample) < MIN_SHARE) return [];
  // A command that is slow while Redis uses no CPU time waits for the network or the machine.
  const servers = membersOf(result, to);
  const cpuMs = sum(servers, (member) => meanOf(member, 'cpu', [sample.during])) * lengthOf(sample.during);
  if (servers.length > 0 && cpuMs < (own.length * MIN_BLOCKING_MS) / 4) return [];
  const waiting = steps.filter((step) => step.name !== name);
  const [longest] = waiting.toSorted((a, b) => lengthOf(b) - lengthOf(a));
  return [
    {
      service,
      subject: name,
      peer: to,
      covers: [...new Set(waiting.flatMap((step) => step.name ?? []))],
      sentence: `${named(service)} blocks ${named(to)} with ${named(name)}, which takes ${time(quantileOf(own.map(lengthOf), 0.5))}`,
      evidence: [
        `Redis runs one command at a time. This one ran ${plural(own.length, 'time')}, for ${percent(Math.min(1, totalMs(unionOf(own)) / lengthOf(sample.during)))} of all time.`,
        ...(longest === undefined ? [] : [`${named(longest.name ?? '')} waited up to ${time(lengthOf(longest))} behind it.`]),
        /^KEYS/i.test(name)
          ? 'Keep the wanted keys in a set, or use SCAN outside the requests.'
          : 'Let each command work on a small part of the data.',
      ],
      steps,
    },
  ];
}
