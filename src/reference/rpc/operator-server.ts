// Serves operators' requests to a cluster. Its client is cluster-client.ts.

import type { Metadata, Server, sendUnaryData, ServerUnaryCall } from '@grpc/grpc-js';
import type { ClusterBackend, MemberChange } from './backend.ts';
import { clusterService, type WireChangeRequest, type WireMembersResponse, type WireTransferResponse } from './contract.ts';
import { RpcError, toRpcError } from './errors.ts';
import { writeStatus } from './wire.ts';

/** @param refusalOf returns why a caller is refused, or undefined */
export function serveOperators(
  server: Server,
  cluster: ClusterBackend,
  refusalOf: (metadata: Metadata) => RpcError | undefined,
): void {
  const answered =
    <Request, Response>(answer: (request: Request, called: string) => Promise<Response>) =>
    (call: ServerUnaryCall<Request, Response>, callback: sendUnaryData<Response>): void => {
      const refusal = refusalOf(call.metadata);
      (refusal ? Promise.reject(refusal) : answer(call.request, call.getHost())).then(
        (response) => callback(null, response),
        (error: unknown) => callback(writeStatus(toRpcError(error))),
      );
    };
  server.addService(clusterService, {
    TransferLeadership: answered(async ({ nodeId }: { nodeId?: string }, called): Promise<WireTransferResponse> => {
      const { leader, term } = await cluster.transferLeadership(nodeId || undefined, called);
      return { leaderId: leader, term };
    }),
    ChangeMembers: answered(async (request: WireChangeRequest, called): Promise<WireMembersResponse> =>
      cluster.changeMembers(readMemberChange({ ...request }), called),
    ),
  });
}

/** Reads { add: 'n4' }, also from JSON. @throws RpcError */
export function readMemberChange(request: Readonly<Record<string, unknown>>): MemberChange {
  for (const verb of ['add', 'promote', 'remove'] as const) {
    const node = request[verb];
    if (typeof node === 'string' && node !== '') return { verb, node };
  }
  throw new RpcError('invalid-request', 'the request names no node to add, promote or remove');
}
