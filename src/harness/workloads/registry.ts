// A line here adds a kind. Lists, messages and documents follow from it.

import { Kinds } from '../options/options.ts';
import { append } from './checked/append.ts';
import { bank } from './checked/bank.ts';
import type { CheckedData, InputOf } from './checked/checked-workload.ts';
import { counter } from './checked/counter.ts';
import { userFunction } from './function/function.ts';
import { grpc } from './grpc/grpc.ts';
import { http } from './http/http.ts';
import { queue } from './checked/queue.ts';
import { registers } from './checked/registers.ts';
import { set } from './checked/set.ts';
import { sql } from './sql/sql.ts';
import { uniqueIds } from './checked/unique-ids.ts';
import type { AnyWorkloadKind } from './workload-kind.ts';

const CHECKED = [registers, set, append, bank, queue, counter, uniqueIds] as const;
const OTHERS = [sql, http, grpc, userFunction] as const;

export type CheckedInput = InputOf<(typeof CHECKED)[number]>;

/** Users' own kinds have a '-' in their names. */
export type OwnKind = `${string}-${string}`;

/** A checked workload as plain data. Only its descriptor knows the options. */
export interface ValidCheckedWorkload extends CheckedData {
  readonly kind: CheckedInput['kind'] | OwnKind;
  readonly [option: string]: unknown;
}

export const workloadKinds = new Kinds<AnyWorkloadKind>('workload', [...CHECKED, ...OTHERS]);

export function workloadKind(kind: string): AnyWorkloadKind {
  return workloadKinds.named(kind);
}
