import { deferred } from '../../../runtime/deferred.ts';
import { duration, integer, oneOf } from '../../options/options.ts';
import { GRPC_STATUSES } from '../../workloads/grpc/status-names.ts';
import { defineFault } from '../fault-kind.ts';
import { beginRequestFault, oneOrList, REQUEST_OPTIONS } from '../network/request-fault.ts';

/** The gRPC status for each HTTP status, as google/rpc/code.proto pairs them. */
const GRPC_EQUIVALENTS: Readonly<Record<number, string>> = {
  400: 'INVALID_ARGUMENT',
  401: 'UNAUTHENTICATED',
  403: 'PERMISSION_DENIED',
  404: 'NOT_FOUND',
  409: 'ABORTED',
  429: 'RESOURCE_EXHAUSTED',
  500: 'INTERNAL',
  501: 'UNIMPLEMENTED',
  502: 'UNAVAILABLE',
  503: 'UNAVAILABLE',
  504: 'DEADLINE_EXCEEDED',
};

export const errorStatus = defineFault({
  kind: 'error-status',
  summary: 'a proxy responds to HTTP and gRPC requests with an error status, and does not forward them to the service',
  provenBy: 'how many requests to each route got an error from the proxy',
  befalls: 'links',
  links: 'all',
  needs: ['network', 'proxies', 'requests'],
  options: deferred(() => ({
    /**
     * The HTTP status, or a list of them that take turns. Default 503.
     * @remarks Over HTTP/1.1 its body is an HTML page, and over HTTP/2 it has none.
     */
    status: oneOrList(integer(400, 599), 'a status from 400 to 599').default(503),
    /**
     * The status of a gRPC call, such as 'UNAVAILABLE'. Default: the counterpart of `status`, which is UNAVAILABLE for 503,
     * INTERNAL for 500 and RESOURCE_EXHAUSTED for 429.
     */
    grpcStatus: oneOf(...(GRPC_STATUSES.slice(1) as [string, ...string[]])).optional(),
    /**
     * The header Retry-After, rounded up to seconds, or grpc-retry-pushback-ms. Default: '1s' for 429, and otherwise
     * none.
     * @remarks If 429 is among the statuses, only 429 has it.
     */
    retryAfter: duration({ zero: 'allowed' }).optional(),
    ...REQUEST_OPTIONS,
  })),
  hunted: {
    weight: 0.5,
    options: () => [503, 500, 429].map((status) => ({ links: 'peers', status, share: 0.5 })),
  },
  begin(context) {
    const { grpcStatus, retryAfter } = context.options;
    const statuses = [context.options.status].flat();
    const effects = statuses.map((status) => ({
      action: 'answer' as const,
      status,
      grpcStatus: GRPC_STATUSES.indexOf(grpcStatus ?? GRPC_EQUIVALENTS[status] ?? 'UNKNOWN'),
      retryAfterMs: status === 429 ? (retryAfter ?? 1_000) : statuses.includes(429) ? undefined : retryAfter,
    }));
    return beginRequestFault(context, effects, `got ${grpcStatus ?? statuses.join(' or ')} from the link`);
  },
});
