// The registry of workloads. To add a kind, add it here. Lists, messages and docs are derived from these lists.

import { Kinds } from '../options/options.ts';
import type { Action } from './action.ts';
import { append } from './checked/append.ts';
import { bank } from './checked/bank.ts';
import type { CheckedData, InputOf } from './checked/checked-workload.ts';
import { counter } from './checked/counter.ts';
import { userFunction } from './function/function.ts';
import { grpc } from './grpc/grpc.ts';
import { http } from './http/http.ts';
import { lock } from './checked/lock.ts';
import { log } from './checked/log.ts';
import { mix } from './mix/mix.ts';
import { queue } from './checked/queue.ts';
import { registers } from './checked/registers.ts';
import { set } from './checked/set.ts';
import { sql } from './sql/sql.ts';
import { transactions } from './checked/transactions.ts';
import { uniqueIds } from './checked/unique-ids.ts';
import { websocket } from './websocket/websocket.ts';
import type { AnyWorkloadKind } from './workload-kind.ts';

const CHECKED = [registers, set, append, transactions, bank, queue, log, lock, counter, uniqueIds] as const;
const PROTOCOLS = [sql, http, grpc, websocket, userFunction, mix] as const;

type Protocol = (typeof PROTOCOLS)[number];

export type CheckedInput = InputOf<(typeof CHECKED)[number]>;

/** The name of a kind of workload that a user defines. It must contain a '-'. */
export type OwnKind = `${string}-${string}`;

/** A workload whose descriptor the scenario's module exports. See defineWorkload. */
export interface OwnWorkload {
  readonly kind: OwnKind;
  readonly [option: string]: unknown;
}

export type Workload = CheckedInput | OwnWorkload | NonNullable<Parameters<Protocol['connect']>[2]>;

/** The options of one kind of workload: `WorkloadOf<'http'>`. */
export type WorkloadOf<Kind extends Workload['kind']> = Extract<Workload, { readonly kind: Kind }>;

/** A checked workload as plain data. Only its descriptor knows the options. */
export interface ValidCheckedWorkload extends CheckedData {
  readonly kind: CheckedInput['kind'] | OwnKind;
  readonly [option: string]: unknown;
}

export type ValidWorkload = ReturnType<Protocol['valid']> | ValidCheckedWorkload;

export const workloadKinds = new Kinds<AnyWorkloadKind>('workload', [...CHECKED, ...PROTOCOLS]);

export function workloadKind(kind: string): AnyWorkloadKind {
  return workloadKinds.named(kind);
}

/** Whether an operation only reads, so that its success does not show that the system accepts writes. */
export function isRead(action: Action): boolean {
  return (action.kind === 'call' ? workloadKind(action.workload).checked?.operations[action.operation] : action)?.isRead === true;
}
