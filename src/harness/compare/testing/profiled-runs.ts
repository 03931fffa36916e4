// Makes runs whose service `api` has CPU profiles.

import { CallTree } from '../../observe/profiles/call-tree.ts';
import { listOwnFunctions } from '../../observe/profiles/own-functions.ts';
import type { MemberProfile, ProfiledFunction } from '../../result/parts/members.ts';
import type { Run, ScenarioResult } from '../../result/schema.ts';
import { sampleRun } from '../../result/testing/sample-run.ts';

/** @param times milliseconds in all, by a function's name. A name may go on with its file and line, as 'get a/views.py:7' does */
export function makeProfile(times: Readonly<Record<string, number>>, folder = 'src', member = 'api'): MemberProfile {
  const toFrame = (text: string): ProfiledFunction => {
    const [name = '', file = 'shop.js', line = '7'] = text.split(/[ :]/);
    return { name, file: `${folder}/${file}`, line: Number(line) };
  };
  const samples = Object.entries(times).map(([text, ms]) => ({ ms, stack: [toFrame('handle'), toFrame(text)] }));
  const figures = { ...CallTree.of(samples).summary(), ownFunctions: listOwnFunctions(samples) };
  return { member, service: 'api', runtime: 'node', files: [], durationMs: 10_000, ...figures };
}

/** Returns a run with one scenario, whose load has sent 1,000 requests. */
export function makeProfiledRun(profiles: MemberProfile[] | undefined, more: Partial<ScenarioResult> = {}): Run {
  const run = sampleRun();
  const all = { count: 1_000, failed: 0, perSecond: 100, okPerSecond: 100, timed: 1_000, inWarmUp: 0 };
  const scenario = { ...(run.scenarios[0] as ScenarioResult), requests: [all], profiles, ...more };
  return { ...run, microbenchmarks: [], scenarios: [scenario] };
}
