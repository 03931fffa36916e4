// Compares the CPU profiles of a scenario's services.

import { basename } from 'node:path';
import { sum } from '../../../../runtime/sum.ts';
import { selectLargest } from '../../../compare/figures/count-rule.ts';
import { findGrownFunctions, type FunctionTime } from '../../../compare/figures/grown-functions.ts';
import { listHottest } from '../../../result/code-places.ts';
import type { GateCause } from '../../../result/documents/causes.ts';
import type { ScenarioResult } from '../../../result/schema.ts';

/** A short profile is noisy, so a function must grow by this factor, and by this share of the time of the hottest ones. */
const MIN_FACTOR = 1.5;
const MIN_SHARE = 0.1;

/** Returns the functions whose own time grew. A profile knows no routes, so the times are divided by all requests. */
export function findSlowerFunctions(baseRun: ScenarioResult, headRun: ScenarioResult): GateCause[] {
  const profiled = new Set((baseRun.profiles ?? []).map(({ service }) => service));
  const after = listSelfTimes(headRun);
  const min = { factor: MIN_FACTOR, time: MIN_SHARE * sum(after, ({ time }) => time) };
  const causes = findGrownFunctions(listSelfTimes(baseRun), after, min).map(
    ({ entry: { name, service, code }, ...times }): GateCause => ({
      kind: 'function',
      name,
      service,
      unit: 'ms',
      ...times,
      code,
    }),
  );
  return selectLargest(causes.filter(({ service }) => profiled.has(service)));
}

/** Lines and folders differ between the sides, so a function is known by its name and that of its file. */
function listSelfTimes({ requests, ...result }: ScenarioResult): (FunctionTime & Pick<GateCause, 'name' | 'service' | 'code'>)[] {
  return (result.profiles ?? []).flatMap((profile) =>
    listHottest(profile).map(({ share, ...code }) => ({
      key: `${profile.service}\n${code.name}\n${basename(code.file ?? '')}`,
      time: (share * profile.busyMs) / (requests[0]?.count || 1),
      name: `${code.name} ${code.file ?? ''}`.trim(),
      service: profile.service,
      code,
    })),
  );
}
