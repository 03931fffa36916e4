// Serves 25 requests a second, and does not notice that a caller has given up. The fixed form drops a request before its
// caller's timeout. Otherwise the four attempts of the overload rows, 40 requests a second, would keep it down.

import { setTimeout as sleep } from 'node:timers/promises';
import { isBroken, serve } from '../../shared/service.js';
import { Slots } from '../../shared/slots.js';

const workers = new Slots(2, isBroken ? 1_500 : 500);

serve({ 'GET /subscribers': () => workers.run(() => sleep(80, ['ada'])) });
