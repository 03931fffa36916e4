// Types that the profilers of all runtimes share.

import type { MemberProfile } from '../../result/parts/members.ts';
import type { CallTree } from './call-tree.ts';

export interface Period {
  readonly fromWallMs: number;
  readonly toWallMs: number;
}

export interface Taken extends Pick<MemberProfile, 'runtime' | 'durationMs'> {
  readonly tree: CallTree;
  /** Paths of the whole profiles. */
  readonly files: readonly string[];
  /** Why the profile is incomplete. */
  readonly problem?: string;
}
