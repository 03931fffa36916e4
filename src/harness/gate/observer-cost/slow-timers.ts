// Every process and thread of a variant loads this first. A variant runs for only a share of the
// time, so its periodic work, such as exports and scrapes, must become as much rarer. Timers that
// are shorter than a turn already fire only while it runs.

import { systemClock } from '../../../runtime/clock.ts';
import { TURN_MS } from './turns.ts';

const variants = Number(new URL(import.meta.url).searchParams.get('variants') ?? 1);
const schedule = systemClock.scheduleBackground.bind(systemClock);

systemClock.scheduleBackground = (delayMs, callback) => schedule(delayMs > TURN_MS ? delayMs * variants : delayMs, callback);
