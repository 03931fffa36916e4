// The built-in fault kinds. To add one, list it here: types, messages, lists and documents are derived from this list.

import { Kinds } from '../../options/options.ts';
import { bandwidth } from './bandwidth.ts';
import { clockSkew } from './clock-skew.ts';
import { corruptFile } from './corrupt-file.ts';
import { crash } from './crash.ts';
import { deadConnections } from './dead-connections.ts';
import { disconnect } from './disconnect.ts';
import { errorStatus } from './error-status.ts';
import { failingFsync } from './failing-fsync.ts';
import type { FaultInput, FaultKind, Times } from '../fault-kind.ts';
import { fullDisk } from './full-disk.ts';
import { hold } from './hold.ts';
import { join } from './join.ts';
import { delayPackets, latency } from './latency.ts';
import { leave } from './leave.ts';
import { dropPackets, loss } from './loss.ts';
import { lostResponse } from './lost-response.ts';
import { partition } from './partition.ts';
import { pause } from './pause.ts';
import { powerFailure } from './power-failure.ts';
import { readOnly } from './read-only.ts';
import { reset } from './reset.ts';
import { restart } from './restart.ts';
import { slowClose } from './slow-close.ts';
import { slowDisk } from './slow-disk.ts';
import { stutter } from './stutter.ts';
import { tableLock } from './table-lock.ts';
import { wipe } from './wipe.ts';

const BUILT_IN = [
  crash,
  restart,
  pause,
  stutter,
  wipe,
  join,
  leave,
  partition,
  hold,
  reset,
  slowClose,
  latency,
  bandwidth,
  loss,
  deadConnections,
  errorStatus,
  lostResponse,
  readOnly,
  tableLock,
  clockSkew,
  powerFailure,
  slowDisk,
  fullDisk,
  failingFsync,
  corruptFile,
  disconnect,
  dropPackets,
  delayPackets,
] as const;

export type BuiltIn = FaultInput<(typeof BUILT_IN)[number]>;
type OwnKind<Kind extends string> = Kind extends BuiltIn['kind'] ? never : Kind;

/** A user-defined fault, whose kind the scenario's file exports. Its options are checked when the file is loaded. */
type Own<Kind extends string> =
  OwnKind<Kind> extends never ? never : { readonly kind: OwnKind<Kind>; readonly [option: string]: unknown };

/** A fault with its times. `windtunnel run --list` lists the kinds. */
export type Fault<Kind extends string = never> = (BuiltIn | Own<Kind>) & Times;

export type FaultTemplate<Kind extends string = never> = (BuiltIn | Own<Kind>) & {
  /** How often the nemesis draws this fault, relative to the others, > 0. Default 1. */
  readonly weight?: number;
};

export const faultKinds = new Kinds<FaultKind>('fault', BUILT_IN as readonly unknown[] as readonly FaultKind[]);

export function isBuiltIn(kind: string): boolean {
  return BUILT_IN.some((each) => each.kind === kind);
}

export function faultKind(kind: string): FaultKind {
  return faultKinds.named(kind);
}
