// The program of a link container. It takes commands on its standard input, and exits when that input closes.

import { known } from '../../../../runtime/assert.ts';
import { systemClock } from '../../../../runtime/clock.ts';
import type { NetworkCommands, RequestOf } from '../../../links/protocol.ts';
import { carryOut, serveRequests } from '../../../links/serve-links.ts';
import { EngineFilter } from './engine-filter.ts';
import { relayPorts } from './host-relay.ts';
import type { LinkContainerCommands } from './link-protocol.ts';
import { readListeners, readTcpTables } from './listeners.ts';
import { MemberLinks } from './member-links.ts';

type AllCommands = LinkContainerCommands & NetworkCommands;

let started: MemberLinks | undefined;

async function serve(request: RequestOf<AllCommands>): Promise<unknown> {
  if (request.command === 'listeners') return readListeners('/proc/self');
  if (request.command === 'tcpTables') return readTcpTables('/proc/self');
  if (request.command === 'relay') return relayPorts(request.ports).then(() => null);
  if (request.command === 'filterEngine') return new EngineFilter(request).listen().then(() => null);
  if (request.command === 'start') started = new MemberLinks(request, systemClock);
  const links = known(started, 'start is the first command');
  switch (request.command) {
    case 'start':
      return null;
    case 'callers':
      links.callers = new Map(Object.entries(request.byAddress));
      return null;
    case 'place':
      return links.place(request).then(() => null);
    case 'stopping':
      return links.stopping().then(() => null);
    default: {
      const answer = await carryOut(links.table, request);
      if (request.command === 'apply' || request.command === 'lift') await links.update();
      return answer;
    }
  }
}

await serveRequests<AllCommands>(serve, process.stdin, process.stdout);
process.exit();
