// Preloaded by every process and thread of a variant. A variant is frozen most of the time, so its periodic work, such as exports
// and scrapes, is slowed down by the same factor. Timers shorter than a turn already fire only while the variant runs.

import { systemClock } from '../../../runtime/clock.ts';
import { TURN_MS } from './turns.ts';

const variants = Number(new URL(import.meta.url).searchParams.get('variants') ?? 1);
const schedule = systemClock.scheduleBackground.bind(systemClock);

systemClock.scheduleBackground = (delayMs, callback) => schedule(delayMs > TURN_MS ? delayMs * variants : delayMs, callback);
