import { deferred } from '../../../runtime/deferred.ts';
import { oneOf } from '../../options/options.ts';
import { defineFault } from '../fault-kind.ts';
import { beginRequestFault, oneOrList, REQUEST_OPTIONS } from '../network/request-fault.ts';

export const lostResponse = defineFault({
  kind: 'lost-response',
  summary: 'the service handles an HTTP or gRPC request, or a database commits a write, but a proxy drops the response',
  provenBy: 'how many responses the proxy dropped for each route or query',
  befalls: 'links',
  links: 'all',
  needs: ['network', 'proxies', 'requests'],
  options: deferred(() => ({
    /**
     * What the caller sees, or a list of modes that take turns. 'reset': its connection is reset, or its stream in HTTP/2, and a
     * gRPC call ends with UNAVAILABLE. 'timeout': nothing, until it gives up or the fault ends. Default 'reset'.
     * @remarks In HTTP/2 it gets 504 or DEADLINE_EXCEEDED at once instead.
     */
    mode: oneOrList(oneOf('reset', 'timeout'), "'reset' or 'timeout'").default('reset'),
    ...REQUEST_OPTIONS,
  })),
  hunted: {
    weight: 0.5,
    options: () => ['reset', 'timeout'].map((mode) => ({ links: 'peers', mode, share: 0.3 })),
  },
  begin(context) {
    const effects = [context.options.mode].flat().map((mode) => ({ action: 'lose' as const, mode }));
    return beginRequestFault(context, effects, 'reached the member and lost the response');
  },
});
