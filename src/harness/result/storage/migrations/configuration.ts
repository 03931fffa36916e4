// Gives a stored configuration today's names, so that its scenario counts as the same load as a new run of it.

import type { ScenarioResult } from '../../schema.ts';
import { withoutSecrets } from '../secrets.ts';

type Options = Record<string, unknown>;

/** Matches the options of faults whose names ended in 'Ms' in the first release. */
const RENAMED_DURATION = /^(delay|every|jitter|offset|retransmit)Ms$/;

const REFERENCE_TARGETS: ReadonlySet<unknown> = new Set(['process', 'docker', 'compose']);

export function migrateConfiguration(scenario: ScenarioResult): void {
  // The first releases did not hide secrets.
  const { target, cluster, ...configuration } = withoutSecrets(scenario.configuration);
  if (target !== undefined) configuration['system'] ??= describeSystem(target as Options, cluster as Options);
  const { faults = [], nemesis } = configuration as { faults?: Options[]; nemesis?: { mix?: Options[] } };
  for (const fault of [...faults, ...(nemesis?.mix ?? [])])
    for (const key of Object.keys(fault).filter((each) => RENAMED_DURATION.test(each))) {
      fault[key.replace(RENAMED_DURATION, '$1')] = fault[key];
      delete fault[key];
    }
  scenario.configuration = configuration;
}

/** The first release had only `target` and `cluster`. Later ones repeated parts of `system` in them. */
function describeSystem({ kind, ...options }: Options, cluster: Options): Options {
  if (REFERENCE_TARGETS.has(kind)) return { ...options, ...cluster, kind: 'reference' };
  return kind === 'etcd' ? { ...options, nodes: cluster['nodes'], links: cluster['links'], kind } : { ...options, kind };
}
