// The commands of other benchmark runners as a kind of subject.

import type { GateLists } from '../../lists/listed-ids.ts';
import { isInShard } from '../../shard.ts';
import type { GateContext, SubjectListing } from '../subject-group.ts';
import { listCommands } from './command-experiment.ts';

export async function listCommandSubjects(context: GateContext, { acceptances, thresholds }: GateLists): Promise<SubjectListing> {
  const { commands = [], shard } = context;
  const ours = commands.filter((command) => isInShard(command, shard));
  const { experiments, aliases, inBase, budgetMs, ...found } = await listCommands(ours, { ...context, thresholds });
  return {
    ...found,
    isEmpty: ours.length === commands.length && [experiments, found.added, found.removed, found.broken].flat().length === 0,
    isInBase: inBase > 0,
    lists: {
      thresholds,
      acceptances: acceptances.map((each) => ({ ...each, benchmark: aliases.get(each.benchmark) ?? each.benchmark })),
    },
    prepare: () => ({ experiments, cost: { totalMs: budgetMs } }),
  };
}
