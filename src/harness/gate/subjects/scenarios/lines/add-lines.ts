// Names the line that issues each query behind a regression: by its text, or else by a profile of HEAD, or else by the diff.

import { existsSync } from 'node:fs';
import { createCleanup } from '../../../../../runtime/clean-up.ts';
import { ExperimentError, type Surroundings } from '../../../../compare/rounds/experiment.ts';
import type { SingleRequest } from '../../../../observe/calls/attribution.ts';
import type { GateCause, IssuingLine } from '../../../../result/documents/causes.ts';
import { type GateRow, isMeasured } from '../../../../result/documents/rows.ts';
import { areProfilesOff } from '../../../../run/steps/with-profiler.ts';
import { findCallSites } from '../../../../survey/call-sites.ts';
import { followPlan } from '../../../../survey/round-plan.ts';
import { makeId } from '../../../lists/listed-ids.ts';
import { compareTrackedFiles } from '../../../trees/tracked-files.ts';
import type { GateContext } from '../../subject-group.ts';
import { blaming } from '../both-sides.ts';
import type { CountedScenario } from '../count-scenario.ts';
import { makeSurroundings } from '../loads/count-load.ts';
import { findChangedMention, findStatementText, isBeyondProfilers } from './search-source.ts';

const PROFILED = { rounds: 12, ms: 10_000 };

/** A scenario whose rows need lines. */
export interface LineSource extends Pick<CountedScenario, 'routes'> {
  readonly id: string;
  readonly notes: Set<string>;
  /** Resolves with single requests of a further system of HEAD, which has profilers. */
  readonly profileHead: (surroundings: Surroundings) => Promise<readonly SingleRequest[]>;
}

interface ProfiledHead {
  readonly requests: readonly SingleRequest[];
  /** The reason to give if these requests show no line for a call. Absent after an error, which has its own note. */
  readonly whyNoLine?: string;
}

export function toLineSource({ experiment, routes = {} }: CountedScenario, { onStep }: GateContext): LineSource {
  const play = async (surroundings: Surroundings): Promise<readonly SingleRequest[]> => {
    await using cleanup = createCleanup();
    const running = await experiment.startProfiled('head', surroundings, cleanup);
    onStep(`${experiment.id} in HEAD: profiling single requests`);
    const pass = await running.beginPass({ isProfiled: true });
    await followPlan(surroundings.clock, { first: PROFILED }, () => pass.playRound());
    await pass.endProfiles();
    return (await pass.read()).single;
  };
  return { id: experiment.id, notes: experiment.notes, routes, profileHead: play };
}

/** Returns the subjects with lines, and adds lines to the scenario's new routes. Its systems must have stopped. */
export async function addLines(
  subjects: readonly GateRow[],
  source: LineSource,
  context: GateContext,
): Promise<readonly GateRow[]> {
  const { trees, clock, signal } = context;
  if (!existsSync(trees.head.folder)) return subjects;
  let profiled: ProfiledHead | undefined;
  /** @param route given if the line is worth the start of a further system */
  const findLine = async (cause: GateCause, route?: string): Promise<IssuingLine | undefined> => {
    const isStatement = cause.kind === 'statement';
    const ofText = isStatement ? await findStatementText(cause.name, trees, clock) : undefined;
    if (ofText?.foundBy === 'text') return ofText;
    if (route !== undefined) profiled ??= await profileHead(source, context);
    const ofProfile = findInProfiles(cause, profiled?.requests.filter(({ name }) => makeId(name) === makeId(route ?? '')) ?? []);
    if (route === undefined) return ofProfile ?? ofText;
    const line = ofProfile ?? ofText ?? (isStatement ? await findChangedMention(cause.name, trees, clock) : undefined);
    if (line === undefined && profiled?.whyNoLine !== undefined && !signal.aborted)
      source.notes.add(
        `The gate looked for the source line of a ${isStatement ? 'query' : 'call'}, and found none: ${profiled.whyNoLine}.`,
      );
    return line;
  };
  const locate = async (causes: readonly GateCause[], route?: string): Promise<GateCause[]> => {
    const located: GateCause[] = [];
    for (const cause of causes) {
      const isIssued = cause.kind === 'statement' || cause.kind === 'call';
      const issuedAt = isIssued && !signal.aborted ? await findLine(cause, route ?? cause.plan?.routes[0]) : undefined;
      located.push(issuedAt === undefined ? cause : { ...cause, issuedAt });
    }
    return located;
  };
  for (const route of source.routes?.addedRoutes ?? []) route.findings = await locate(route.findings);
  const withLines: GateRow[] = [];
  for (const subject of subjects) {
    const isWanted = isMeasured(subject) && subject.verdict === 'slower' && subject.experiment === makeId(source.id);
    if (!isWanted || subject.causes === undefined) withLines.push(subject);
    else
      withLines.push({
        ...subject,
        causes: await locate(subject.causes, subject.type === 'count' ? subject.counted.route : undefined),
      });
  }
  return withLines;
}

function findInProfiles({ name, service }: GateCause, requests: readonly SingleRequest[]): IssuingLine | undefined {
  const { place, caller } =
    findCallSites(requests).find((site) => site.to === service && makeId(site.name) === makeId(name)) ?? {};
  if (place?.inRepository !== true || place.file === undefined || place.line === undefined) return undefined;
  return { file: place.file, line: place.line, foundBy: 'profile', ...(caller?.inRepository && { caller }) };
}

/** A failure becomes a note, because the verdict does not depend on profiles. */
async function profileHead(source: LineSource, context: GateContext): Promise<ProfiledHead> {
  if (areProfilesOff(context)) return { requests: [], whyNoLine: 'profiles are turned off' };
  const { changed } = await compareTrackedFiles(context.trees.base.folder, context.trees.head.folder, context.signal);
  if (isBeyondProfilers(changed))
    return { requests: [], whyNoLine: 'no profiler can find it in the language of the changed code' };
  context.onNote?.('A count fails the gate. HEAD starts once more, with profilers, to find the line that makes the calls.');
  const surroundings = makeSurroundings(context, 'lines');
  try {
    const requests = await blaming('head', surroundings, source.profileHead(surroundings));
    const whyNoLine = requests.some(({ profiles }) => profiles !== undefined && profiles.size > 0)
      ? 'the profiles of HEAD point to no single line of the repository. This happens with asynchronous clients, very short calls, or a busy machine'
      : 'no service of HEAD delivered a profile';
    return { requests, whyNoLine };
  } catch (error) {
    if (error instanceof ExperimentError) source.notes.add(`An error ended the search for source lines: ${error.message}`);
    else if (!context.signal.aborted) throw error;
    return { requests: [] };
  }
}
