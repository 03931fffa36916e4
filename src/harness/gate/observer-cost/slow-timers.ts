// Preloaded by every process and thread of a variant (one tracing set-up under measurement). Variants take turns, so each is
// frozen most of the time. This file stretches the variant's periodic timers, such as those for exports and scrapes, so that they
// fire as often per second of running time as without freezing. Timers shorter than a turn already fire only while the variant
// runs.

import { systemClock } from '../../../runtime/clock.ts';
import { TURN_MS } from './turns.ts';

const variants = Number(new URL(import.meta.url).searchParams.get('variants') ?? 1);
const schedule = systemClock.scheduleBackground.bind(systemClock);

systemClock.scheduleBackground = (delayMs, callback) => schedule(delayMs > TURN_MS ? delayMs * variants : delayMs, callback);
