// The helpers that rewritten code calls.

import { waitingGenerator } from './waiting-generator.ts';
import { withWaitingMethod } from './waiting-methods.ts';
import { AsyncCall, Call, constructed, mustWait } from './waiting.ts';

export const RUNTIME_HELPERS = { AsyncCall, Call, constructed, mustWait, waitingGenerator, withWaitingMethod } as const;
