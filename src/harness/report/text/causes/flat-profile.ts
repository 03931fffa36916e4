// Describes a CPU profile in which no function stands out, so that naming the hottest one would mislead.

import { formatShare } from '../../../../runtime/numbers.ts';
import { sum } from '../../../../runtime/sum.ts';
import { describeCode, listHottest } from '../../../result/code-places.ts';
import type { MemberProfile, MemberResources } from '../../../result/parts/members.ts';

/** A profile is flat if its hottest function has less than this share. */
const MAX_FLAT_SHARE = 0.2;
const MAX_PARTS = 6;
const MAX_FUNCTIONS = 2;
/** A smaller share of other threads is not mentioned. */
const MIN_UNSAMPLED_SHARE = 0.1;

export function describeParts(parts: NonNullable<MemberProfile['parts']>, count = parts.length): string {
  return parts
    .slice(0, count)
    .map(({ name, share }) => `${name} ${formatShare(share)}`)
    .join(', ');
}

/** Returns no sentence if a function stands out, or if the profile has no parts. */
export function describeFlatProfile(profile: MemberProfile, resources: readonly MemberResources[] = []): string[] {
  const hottest = listHottest(profile);
  if (profile.parts === undefined || hottest.some(({ share }) => share >= MAX_FLAT_SHARE)) return [];
  const own = hottest.filter(({ file }) => file !== undefined).slice(0, MAX_FUNCTIONS);
  const figures = resources.find(({ member }) => member === profile.member)?.figures;
  return [
    `${profile.member} has no hot function. By library and folder: ${describeParts(profile.parts, MAX_PARTS)}`,
    ...own.map((each) => `${formatShare(each.share)} is in ${describeCode(each)}`),
    ...(profile.runtime === 'node' && figures !== undefined ? describeOtherThreads(figures) : []),
  ];
}

function describeOtherThreads({ cpu, busiestThread }: MemberResources['figures']): string[] {
  if (cpu === undefined || busiestThread === undefined) return [];
  const total = (cores: readonly (number | null)[]): number => sum(cores.filter((each) => each !== null));
  const share = 1 - total(busiestThread) / total(cpu);
  return share >= MIN_UNSAMPLED_SHARE
    ? [`${formatShare(share)} of its CPU time was outside its busiest thread; only main threads are sampled`]
    : [];
}
