// Compares the CPU profiles of a scenario's services.

import { basename } from 'node:path';
import { sum } from '../../../../runtime/sum.ts';
import { selectLargest } from '../../../compare/figures/count-rule.ts';
import { listHottest } from '../../../result/code-places.ts';
import { listProfiles, type CodePlace } from '../../../result/parts/members.ts';
import type { GateCause } from '../../../result/documents/causes.ts';
import type { ScenarioResult } from '../../../result/schema.ts';

/** A short profile is noisy, so a function must grow by this factor, and by this share of the time of the hottest ones. */
const MIN_FACTOR = 1.5;
const MIN_SHARE = 0.1;

/** Returns the functions whose own time grew. A profile knows no routes, so the times are divided by all requests. */
export function findSlowerFunctions(baseRun: ScenarioResult, headRun: ScenarioResult): GateCause[] {
  const [before, after] = [readSelfTimes(baseRun), readSelfTimes(headRun)];
  const minMs = MIN_SHARE * sum(after.values(), ({ ms }) => ms);
  const causes = [...after].flatMap(([key, { service, name, code, ms: head }]): GateCause[] => {
    const base = before.get(key)?.ms ?? 0;
    const isInBase = listProfiles(baseRun).some((profile) => profile.service === service);
    return isInBase && head > MIN_FACTOR * base && head - base >= minMs
      ? [{ kind: 'function', name, service, unit: 'ms', base, head, code }]
      : [];
  });
  return selectLargest(causes);
}

/** Lines and folders differ between the sides, so a function is known by its name and that of its file. */
function readSelfTimes({ requests = [], ...result }: ScenarioResult) {
  const times = new Map<
    string,
    { readonly service: string; readonly name: string; readonly code: CodePlace; readonly ms: number }
  >();
  for (const profile of listProfiles(result))
    for (const { share, ...code } of listHottest(profile).toReversed()) {
      const [{ service, busyMs }, { name: own, file = '' }] = [profile, code];
      const key = `${service}\n${own}\n${basename(file)}`;
      const ms = (times.get(key)?.ms ?? 0) + (share * busyMs) / (requests[0]?.count || 1);
      times.set(key, { service, name: `${own} ${file}`.trim(), code, ms });
    }
  return times;
}
