// Says which costs a run could not see, and why. Such a figure is absent, and never 0.

import { statfsSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { attempt } from '../../../runtime/attempt.ts';
import { COST_WORDS, type CostAccount, type UnseenCost, type WorkFigure } from '../../result/parts/costs.ts';
import type { RunningSystem } from '../../systems/running-system.ts';
import type { MemberSeries } from '../metrics/member-series.ts';

/** The types of tmpfs and ramfs, from statfs(2). The kernel counts no written bytes for them. */
const IN_MEMORY: ReadonlySet<number | undefined> = new Set([0x01021994, 0x858458f6]);

const OF_NETWORK = ['bytes', 'messages', 'connections'] as const;
const OF_PROCESSES = ['diskBytes', 'cpuMs', 'memoryBytes'] as const;

/** Returns why the kernel counts none of the members' writes. Undefined if it does. */
export function findDiskObstacle({ simulatedDisks, seen = [] }: RunningSystem): string | undefined {
  if (simulatedDisks !== undefined && simulatedDisks.members.length > 0)
    return 'the disks are simulated, and count their syncs themselves';
  const hasProcesses = seen.some(({ family }) => family !== undefined);
  if (hasProcesses && IN_MEMORY.has(attempt(() => statfsSync(tmpdir()).type)))
    return "the members' data is in memory. Set TMPDIR to a folder on a disk";
  return undefined;
}

/** Lists the figures that no account has. */
export function listMissingFigures(
  accounts: readonly CostAccount[],
  {
    hasOthers,
    hasNetwork,
    diskObstacle,
  }: { readonly hasOthers: boolean; readonly hasNetwork: boolean; readonly diskObstacle: string | undefined },
): UnseenCost[] {
  const isMissing = (figure: WorkFigure): boolean => accounts.every(({ figures }) => figures[figure] === undefined);
  const describe = (figures: readonly WorkFigure[], reason: string): UnseenCost[] => {
    const names = figures.filter(isMissing).map((each) => COST_WORDS[each].name);
    return names.length === 0 ? [] : [{ what: names.join(', '), reason }];
  };
  if (accounts.length === 0) return [];
  return [
    ...describe(
      hasOthers ? OF_NETWORK : [],
      hasNetwork
        ? "the machine was too busy to read the network's counters in time"
        : 'the members connect directly: with readCalls: false, with --links off, or as containers without a network fault',
    ),
    ...(diskObstacle === undefined ? [] : describe(['diskBytes'], diskObstacle)),
    ...describe(
      OF_PROCESSES.filter((each) => each !== 'diskBytes' || diskObstacle === undefined),
      "the members' processes could not be read on this machine",
    ),
  ];
}

/** @param problems the reason of a failed scrape, by member */
export function describeFailedScrapes(problems: ReadonlyMap<string, string>): UnseenCost[] {
  return [...Map.groupBy(problems, ([, problem]) => problem)].map(([problem, members]) => ({
    what: `some counters of ${members.map(([member]) => member).join(', ')}`,
    reason: `a scrape failed: ${problem}`,
  }));
}

/** Names the members whose scrapes have failed while no fault lasted. */
export function listFailedScrapes(members: readonly MemberSeries[], untilMs: number): [member: string, problem: string][] {
  return members.flatMap(({ member, scrapes }): [string, string][] => {
    const problem = scrapes.find((each) => each.atMs < untilMs && each.problem !== undefined)?.problem;
    return problem === undefined ? [] : [[member, problem]];
  });
}
