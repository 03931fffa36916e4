// The profile of one member during a load, from its agents or from pprof.

import type { MemberProfile } from '../../result/parts/members.ts';
import type { WeightedStack } from './samples.ts';

export interface Taken extends Pick<MemberProfile, 'runtime' | 'durationMs'> {
  readonly samples: readonly WeightedStack[];
  /** Paths of the whole profiles. */
  readonly files: readonly string[];
  /** Why the profile is incomplete. */
  readonly problem?: string;
}
