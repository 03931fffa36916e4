// Operator requests: hand over leadership, or change the members. Consensus does the work, and
// this file tracks the waiting callers.

import { isSameConfiguration } from '../raft/configuration.ts';
import type { RaftStatus } from '../raft/core.ts';
import type { Configuration, Input, NodeId } from '../raft/protocol.ts';
import type { Leadership } from '../rpc/backend.ts';
import { RpcError } from '../rpc/errors.ts';

export interface TransferRequest {
  readonly type: 'transfer';
  /** Undefined for the most up-to-date follower. */
  readonly to: NodeId | undefined;
  readonly resolve: (leadership: Leadership) => void;
  readonly reject: (error: RpcError) => void;
}

export interface ChangeRequest {
  readonly type: 'change';
  /** Returns the wanted configuration, given the present one. May throw RpcError. */
  readonly next: (now: Configuration) => Configuration;
  /** Called when the configuration is committed. */
  readonly resolve: (configuration: Configuration) => void;
  readonly reject: (error: RpcError) => void;
}

export type OperatorRequest = TransferRequest | ChangeRequest;

export class OperatorRequests {
  #transfers: TransferRequest[] = [];
  #changes: { readonly request: ChangeRequest; readonly wanted: Configuration }[] = [];

  get areWaiting(): boolean {
    return this.#transfers.length + this.#changes.length > 0;
  }

  /** Returns the input for consensus, or undefined if the request was answered at once. */
  begin(request: OperatorRequest, status: RaftStatus): Input | undefined {
    // A change that was just committed makes room for another one.
    this.settle(status);
    if (request.type === 'transfer') {
      this.#transfers.push(request);
      return { type: 'transfer-leadership', to: request.to };
    }
    try {
      const wanted = request.next(status.configuration);
      this.#changes.push({ request, wanted });
      return { type: 'change-configuration', voters: wanted.voters, learners: wanted.learners ?? [] };
    } catch (error) {
      if (!(error instanceof RpcError)) throw error;
      request.reject(error);
      return undefined;
    }
  }

  abandonTransfers(reason: string): void {
    for (const { reject } of this.#transfers.splice(0)) reject(new RpcError('cluster-not-ready', reason));
  }

  /** Consensus refuses a change before it does anything else, so it is the latest one. */
  refuseChange(reason: string): void {
    this.#changes.pop()?.request.reject(new RpcError('cluster-not-ready', reason));
  }

  settle({ role, leader, term, configuration, configurationIndex, commitIndex }: RaftStatus): void {
    if (role !== 'leader' && leader !== undefined) for (const { resolve } of this.#transfers.splice(0)) resolve({ leader, term });
    const isCertain = configurationIndex <= commitIndex;
    this.#changes = this.#changes.filter(({ request, wanted }) => {
      if (isCertain && isSameConfiguration(configuration, wanted)) request.resolve(configuration);
      else if (role === 'leader') return true;
      else request.reject(new RpcError('leadership-lost', 'this node stopped being leader before the change was committed'));
      return false;
    });
  }

  close(error: (maybeApplied: boolean) => RpcError): void {
    for (const { reject } of this.#transfers.splice(0)) reject(error(false));
    for (const { request } of this.#changes.splice(0)) request.reject(error(true));
  }
}
