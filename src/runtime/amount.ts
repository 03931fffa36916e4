// Numbers and rates as people type them: '1.5k', '100/min'.

import { attempt } from './attempt.ts';
import { parseDuration } from './duration.ts';

const EXPONENTS: Readonly<Record<string, number>> = { '': 0, k: 3, K: 3, M: 6 };

/** Reads '200', '1.5k' or '2M'. Undefined for anything else. */
export function readAmount(text: string): number | undefined {
  const [, digits, suffix = ''] = /^(\d+(?:\.\d+)?)([kKM]?)$/.exec(text.trim()) ?? [];
  // Parse with an exponent, because multiplying would make 1.1k a little more than 1,100.
  return digits === undefined ? undefined : Number(`${digits}e${EXPONENTS[suffix]}`);
}

export interface Rate {
  readonly amount: number;
  /** The period of the rate, a duration > 0 such as '1m'. Undefined if the text names none. */
  readonly per: string | undefined;
}

/** Reads '200', '1k/s', '100/min', '5/100ms' or '200rps'. Undefined for anything else. */
export function readRate(text: string): Rate | undefined {
  const [first = '', time, ...more] = text
    .trim()
    .replace(/ ?[rq]ps$/i, '/s')
    .split('/');
  const amount = readAmount(first);
  if (amount === undefined || more.length > 0) return undefined;
  if (time === undefined) return { amount, per: undefined };
  const per = time
    .trim()
    .replace(/^(?=[a-z])/, '1')
    .replace(/(?<=\d)(?:(s)ec(?:ond)?|(m)in(?:ute)?|(h)(?:ou)?r)s?$/, '$1$2$3');
  return (attempt(() => parseDuration(per)) ?? 0) > 0 ? { amount, per } : undefined;
}

/** Converts a rate to an amount per second. A rate without a duration is per second. */
export function perSecondOf({ amount, per = '1s' }: Rate): number {
  return (amount * 1_000) / parseDuration(per);
}
