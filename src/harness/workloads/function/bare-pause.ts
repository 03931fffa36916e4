// Warns of `pause(1)`, which is a millisecond here and a second in k6.

import { type Duration, secondsAdvice } from '../../../runtime/duration.ts';

/** Largest number that was probably meant as seconds. */
const MAX_SECONDS = 10;
/**
 * Number of short pauses with a fractional length that triggers the warning. One is not enough, because a random pause in
 * milliseconds is sometimes short by chance.
 */
const JUDGED = 5;

let short = 0;
let isDecided = false;

/** Warns if a pause looks as if it was meant in seconds. Prints at most once in each generator. */
export function warnOfBarePause(duration: Duration): void {
  if (isDecided || typeof duration !== 'number' || duration === 0) return;
  if (duration > MAX_SECONDS) isDecided = true;
  else if (Number.isInteger(duration) || ++short === JUDGED) {
    isDecided = true;
    process.stderr.write(`windtunnel: pause(): ${secondsAdvice(Number(duration.toPrecision(2)))}\n`);
  }
}
