// Operators' requests to a cluster. Only the leader serves them, so this client looks for it.

import type { Client, Metadata, MethodDefinition } from '@grpc/grpc-js';
import { known } from '../../runtime/assert.ts';
import { type Clock, sleep } from '../../runtime/clock.ts';
import { machineTime } from '../../runtime/machine-time.ts';
import { type ClientAccess, metadataOf } from '../../runtime/grpc-access.ts';
import type { Leadership, MemberChange, Members } from './backend.ts';
import { clusterService } from './contract.ts';
import { type ErrorCode, toRpcError } from './errors.ts';
import { connectChannel } from './session.ts';
import { readStatus } from './wire.ts';

export interface ClusterClientOptions extends ClientAccess {
  /** host:port of one or more nodes. */
  readonly endpoints: readonly string[];
  /** Overall timeout, milliseconds > 0. */
  readonly timeoutMs: number;
  readonly clock: Clock;
}

const PAUSE_MS = 50;

/** Errors that mean another node leads or will lead. The request can safely be retried. */
const ELSEWHERE: readonly ErrorCode[] = [
  'not-leader',
  'no-leader',
  'leadership-lost',
  'connect-failed',
  'connection-lost',
  'shutting-down',
];

/**
 * Makes another node the leader. Resolves with the new leader.
 * @param to the new leader; undefined: the most up-to-date follower
 * @throws RpcError `cluster-not-ready` if this is not possible now
 */
export async function transferLeadership(options: ClusterClientOptions, to: string | undefined): Promise<Leadership> {
  const answer = await askLeader(options, clusterService.TransferLeadership, to === undefined ? {} : { nodeId: to });
  return { leader: answer.leaderId ?? '', term: Number(answer.term ?? 0) };
}

/**
 * Changes the cluster's members. Resolves with them once the change is committed. Waits for
 * learners to catch up and for other changes.
 * @throws RpcError
 */
export async function changeMembers(options: ClusterClientOptions, { verb, node }: MemberChange): Promise<Members> {
  const request = { [verb]: node };
  const { voters = [], learners = [] } = await askLeader(options, clusterService.ChangeMembers, request, ['cluster-not-ready']);
  return { voters, learners };
}

/**
 * Asks one node after another until the leader answers or time is up. Tries a named leader next.
 * @param passing transient errors to retry
 */
async function askLeader<Request, Response>(
  options: ClusterClientOptions,
  method: MethodDefinition<Request, Response>,
  request: Request,
  passing: readonly ErrorCode[] = [],
): Promise<Response> {
  const { endpoints, timeoutMs, clock } = options;
  const endMs = clock.now() + timeoutMs;
  let named: string | undefined;
  for (let turn = 0; ; turn++) {
    const endpoint = named ?? known(endpoints[turn % endpoints.length], 'there is an endpoint');
    named = undefined;
    const remainingMs = endMs - clock.now();
    try {
      const client = await connectChannel(endpoint, { ...options, timeoutMs: Math.max(1, Math.min(remainingMs, 1_000)) });
      try {
        return await callUnary(client, method, request, metadataOf(options), machineTime() + remainingMs);
      } finally {
        client.close();
      }
    } catch (thrown) {
      const error = toRpcError(thrown);
      if (![...ELSEWHERE, ...passing].includes(error.code) || clock.now() + PAUSE_MS >= endMs) throw error;
      named = error.leader?.endpoint;
      if (named === undefined) await sleep(clock, PAUSE_MS);
    }
  }
}

function callUnary<Request, Response>(
  client: Client,
  { path, requestSerialize, responseDeserialize }: MethodDefinition<Request, Response>,
  request: Request,
  metadata: Metadata,
  deadline: number,
): Promise<Response> {
  return new Promise((resolve, reject) => {
    client.makeUnaryRequest(path, requestSerialize, responseDeserialize, request, metadata, { deadline }, (error, response) => {
      if (error) reject(readStatus(error));
      else resolve(response as Response);
    });
  });
}
