// The program of the switch's container. It takes commands on its standard input, and exits when that input closes.

import { once } from 'node:events';
import { readlinkSync } from 'node:fs';
import { assert, known, unreachable } from '../../../runtime/assert.ts';
import { attempt } from '../../../runtime/attempt.ts';
import { systemClock } from '../../../runtime/clock.ts';
import type { RequestOf } from '../../links/protocol.ts';
import { serveRequests } from '../../links/serve-links.ts';
import { INSIDE } from '../namespaces/namespaces.ts';
import { SampleThread } from '../sockets/sample-thread.ts';
import type { SwitchCommands } from './switch-protocol.ts';
import { Switch } from './switch.ts';

const own = readlinkSync('/proc/self/ns/net');
assert(own !== attempt(() => readlinkSync('/proc/1/ns/net')), "the machine's own network is never changed");
process.env[INSIDE] = own;

const sockets = new SampleThread();
let started: Switch | undefined;

async function carryOut(request: RequestOf<SwitchCommands>): Promise<unknown> {
  if (request.command === 'start') {
    started = await Switch.start(request, systemClock);
    return started.missing;
  }
  const running = known(started, 'start is the first command');
  switch (request.command) {
    case 'wire':
      return running.wire(request).then(() => null);
    case 'release':
      return running.release().then(() => null);
    case 'apply':
      return running.apply(request.name, request.rules).then(() => null);
    case 'lift':
      return running.lift(request.name).then(() => null);
    case 'reset':
      return running.control.reset(request.directions);
    case 'counters':
      return running.control.counters();
    case 'probe':
      return running.probe(request.direction, request.messages, request.timeoutMs);
    case 'sockets':
      return sockets.sample(request);
    default:
      return unreachable(request);
  }
}

// The harness may be gone, and with it the reader of these streams.
process.stderr.on('error', () => {});
await Promise.race([serveRequests<SwitchCommands>(carryOut, process.stdin, process.stdout), once(process, 'SIGTERM')]);
// The kernel removes the veth pairs together with this container, so only borrowed containers need a cleanup.
await started?.release();
process.exit();
