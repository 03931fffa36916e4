// Lays HEAD's tree of calls over BASE's, for a differential flame graph.

import { CallTree } from '../../observe/profiles/call-tree.ts';
import type { WeightedStack } from '../../observe/profiles/samples.ts';
import type { ProfileDifference } from '../../result/documents/route-cpu.ts';
import type { MemberProfile, ProfiledFunction } from '../../result/parts/members.ts';
import { countProfiled, listProfiles, makeFunctionKeys, type ProfiledResult } from './load-profile.ts';

type Tree = Pick<MemberProfile, 'functions' | 'stacks'>;

/** Returns HEAD's calls, each with its time in both. A call is the same if it has the same callers. */
export function compareTrees(base: readonly WeightedStack[], head: readonly WeightedStack[]): ProfileDifference {
  const before = buildTree(base);
  const after = buildTree(head);
  const keyOf = makeFunctionKeys(before.functions, after.functions);
  const baseMs = new Map<string, number>();
  for (const { path, ms } of listCalls(before, keyOf)) baseMs.set(path, (baseMs.get(path) ?? 0) + ms);
  const calls = listCalls(after, keyOf);
  return {
    functions: after.functions,
    stacks: after.stacks.map((call, at) => [...call, baseMs.get(calls[at]?.path ?? '') ?? 0]),
  };
}

/** Compares the stored profiles of a service's load. The times are for one request. */
export function compareLoadTrees(base: ProfiledResult, head: ProfiledResult, service: string): ProfileDifference {
  // A tree rounds its times to a tenth of a millisecond, so they are those of all of HEAD's requests until it is built.
  const requests = countProfiled(head);
  const before = listProfiles(base, service).flatMap((each) => toSamples(each, requests / countProfiled(base)));
  const after = listProfiles(head, service).flatMap((each) => toSamples(each, 1));
  const { functions, stacks } = compareTrees(before, after);
  const perRequest = (ms: number): number => Number((ms / requests).toPrecision(4));
  return {
    functions,
    stacks: stacks.map(([caller, called, ms, baseMs]) => [caller, called, perRequest(ms), perRequest(baseMs)]),
  };
}

function buildTree(samples: readonly WeightedStack[]): Tree {
  return CallTree.of(samples.map(({ stack, ms }) => ({ ms, stack: stack.map(({ name, file }) => ({ name, file })) }))).summary();
}

function listCalls({ functions, stacks }: Tree, keyOf: (place: ProfiledFunction) => string): { path: string; ms: number }[] {
  const keys = functions.map(keyOf);
  const calls: { path: string; ms: number }[] = [];
  for (const [caller, called, ms] of stacks) calls.push({ path: `${calls[caller]?.path ?? ''}\n${keys[called]}`, ms });
  return calls;
}

/** Turns a tree back into one sample for each call, with the time that its callees do not have. */
function toSamples({ functions, stacks }: Tree, scale: number): WeightedStack[] {
  const samples: { stack: ProfiledFunction[]; ms: number }[] = [];
  for (const [caller, called, ms] of stacks) {
    const above = samples[caller];
    if (above !== undefined) above.ms -= scale * ms;
    samples.push({ stack: [...(above?.stack ?? []), functions[called] ?? { name: '' }], ms: scale * ms });
  }
  return samples;
}
