// Service definitions of query.proto and peer.proto, and the TypeScript types of their messages.

import type { MethodDefinition, ServiceDefinition } from '@grpc/grpc-js';
import { sourceUrl } from '../../runtime/package-files.ts';
import { loadServices } from './proto-services.ts';

const queryPackage = loadServices(sourceUrl('reference/rpc/query.proto'));
const peerPackage = loadServices(sourceUrl('reference/rpc/peer.proto'));

// In proto3 a field with its default value is absent on the wire, so all fields are optional.

/** A number, or a string for values beyond 2^53. */
export type WireInteger = string | number;

export interface WireValue {
  nullValue?: boolean;
  integerValue?: WireInteger;
  realValue?: number;
  textValue?: string;
  blobValue?: Uint8Array;
}

export interface WireResultSet {
  columns?: readonly string[];
  rows?: readonly { values?: readonly WireValue[] }[];
  rowsAffected?: WireInteger;
}

export interface WireQueryRequest {
  query?: string;
  params?: readonly WireValue[];
  timeoutMs?: number;
  clientId?: string;
  sequence?: WireInteger;
  oldestPending?: WireInteger;
  context?: Record<string, string>;
  traceparent?: readonly number[];
}

export interface WireQueryResponse {
  results?: readonly WireResultSet[];
  executionTimeMs?: number;
  nodeId?: string;
}

export interface WireError {
  code?: string;
  message?: string;
  maybeApplied?: boolean;
  leaderId?: string;
  leaderEndpoint?: string;
}

export interface WireHealth {
  clusterId?: string;
  nodeId?: string;
  role?: string;
  term?: WireInteger;
  leaderId?: string;
  commitIndex?: WireInteger;
  appliedIndex?: WireInteger;
  ready?: boolean;
  problem?: string;
  members?: readonly { nodeId?: string; endpoint?: string }[];
}

export interface WireSpansRequest {
  traceIds?: readonly string[];
}

export interface WireSpans {
  otlp?: Uint8Array;
}

export interface WireChangeRequest {
  add?: string;
  promote?: string;
  remove?: string;
}

export interface WireMembersResponse {
  voters?: readonly string[];
  learners?: readonly string[];
}

export interface WireTransferResponse {
  leaderId?: string;
  term?: WireInteger;
}

export interface RequestFrame {
  requests?: readonly { id?: WireInteger; request?: WireQueryRequest }[];
  cancelled?: readonly WireInteger[];
}

export interface ResponseFrame {
  responses?: readonly { id?: WireInteger; response?: WireQueryResponse; error?: WireError }[];
}

export interface WireEntry {
  term?: number;
  noop?: boolean;
  configuration?: boolean;
  data?: Uint8Array;
}

export interface WireRecovery {
  incarnation?: number;
  over?: boolean;
}

export interface WireRaftMessage {
  term?: number;
  preVoteRequest?: { lastLogIndex?: number; lastLogTerm?: number };
  voteRequest?: { lastLogIndex?: number; lastLogTerm?: number; isTransfer?: boolean };
  preVoteResponse?: { granted?: boolean };
  voteResponse?: { granted?: boolean };
  appendRequest?: {
    previousIndex?: number;
    previousTerm?: number;
    commitIndex?: number;
    round?: number;
    entries?: readonly WireEntry[];
    recovery?: { incarnation?: number; upTo?: number };
    isBase?: boolean;
  };
  appendAccepted?: { round?: number; matchIndex?: number; appliedIndex?: number; recovery?: WireRecovery };
  appendRejected?: { round?: number; rejectedIndex?: number; hintIndex?: number; hintTerm?: number; recovery?: WireRecovery };
  readIndexRequest?: { requestId?: number };
  timeoutNow?: { round?: number };
  readIndexResponse?: { requestId?: number; known?: boolean; readIndex?: number };
}

export interface PeerFrame {
  messages?: readonly WireRaftMessage[];
  spanRequests?: readonly WireSpanRequest[];
  introduction?: WireIntroduction;
  digest?: { index?: number; digest?: string };
  snapshot?: WireSnapshotMessage;
}

export interface WireSnapshotMessage {
  token?: number;
  request?: { index?: number; offset?: number };
  chunk?: { head?: WireSnapshotHead; offset?: number; data?: Uint8Array };
  preparing?: boolean;
  refused?: boolean;
}

export interface WireSnapshotHead {
  index?: number;
  entryTerm?: number;
  configuration?: Uint8Array;
  term?: number;
  bytes?: number;
  checksum?: number;
}

export interface WireIntroduction {
  token?: number;
  stage?: number;
}

export interface WireSpanRequest {
  traceparent?: string;
  index?: number;
}

interface QueryService extends ServiceDefinition {
  readonly ExecuteQuery: MethodDefinition<WireQueryRequest, WireQueryResponse>;
  readonly HealthCheck: MethodDefinition<Record<string, never>, WireHealth>;
  readonly Session: MethodDefinition<RequestFrame, ResponseFrame>;
  readonly TakeSpans: MethodDefinition<WireSpansRequest, WireSpans>;
}

interface ClusterService extends ServiceDefinition {
  readonly TransferLeadership: MethodDefinition<{ nodeId?: string }, WireTransferResponse>;
  readonly ChangeMembers: MethodDefinition<WireChangeRequest, WireMembersResponse>;
}

interface PeerService extends ServiceDefinition {
  readonly Exchange: MethodDefinition<PeerFrame, PeerFrame>;
}

export const queryService = queryPackage('windtunnel.v1.QueryService') as QueryService;
export const clusterService = queryPackage('windtunnel.v1.ClusterService') as ClusterService;
export const peerService = peerPackage('windtunnel.peer.v1.PeerService') as PeerService;

/** Metadata that identifies a node to its peers, and trailers with a failed unary call's error. */
export const HEADERS = {
  cluster: 'windtunnel-cluster',
  node: 'windtunnel-node',
  proof: 'windtunnel-proof',
  code: 'windtunnel-code',
  maybeApplied: 'windtunnel-maybe-applied',
  leaderId: 'windtunnel-leader-id',
  leaderEndpoint: 'windtunnel-leader-endpoint',
} as const;
