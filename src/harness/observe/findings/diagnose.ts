// Runs the detectors on a finished scenario, and decides whether it is explained.

import { join } from 'node:path';
import { errorMessage } from '../../../runtime/error-message.ts';
import { largestOf } from '../../../runtime/intervals.ts';
import type { MemberResources } from '../../result/parts/members.ts';
import type { ScenarioResult } from '../../result/schema.ts';
import type { CallAnalysis } from '../calls/call-analysis.ts';
import type { Call } from '../calls/call.ts';
import { findLedgerProblems } from '../ledger/ledger-findings.ts';
import { LINK_SCOPE, type ReceivedSpan } from '../traces/received-span.ts';
import { readTraces } from '../traces/trace-file.ts';
import { Activity } from './activity.ts';
import { isSlowWhenTimed } from './alone.ts';
import type { Unexplained } from './detector.ts';
import { idleTransaction } from './detectors/idle-transaction.ts';
import { nPlusOne } from './detectors/n-plus-one.ts';
import { examine } from './examine.ts';
import { LinkLog } from './link-log.ts';
import { findAwaited, linkSamplesOf } from './link-samples.ts';
import { causeKey, type Found, mergeFindings, replaces } from './merge-findings.ts';
import { questionsOf } from './not-known.ts';
import { Reach } from './reach.ts';
import { samplesOf } from './samples.ts';
import { namesInSpans, withNames } from './service-names.ts';
import type { SpanLog } from './span-log.ts';
import { listSurveySamples } from './survey-samples.ts';
import { verdictOf } from './verdict.ts';
import { MAX_LISTED } from './format.ts';

const FROM_SURVEY = 'These figures are from the survey.';

/**
 * Adds the diagnosis and the verdict `explained`. If the diagnosis throws, the result gets a note instead.
 * @param folder folder of run.json
 */
export async function withDiagnosis(
  result: ScenarioResult,
  log: SpanLog,
  folder: string,
  calls?: CallAnalysis,
  surveyed?: ScenarioResult,
  resources?: readonly MemberResources[],
): Promise<ScenarioResult> {
  try {
    const file = result.traces?.file;
    const spans = file === undefined ? new Map<string, ReceivedSpan[]>() : await readTraces(join(folder, file));
    return diagnose(result, spans, log, calls, surveyed, resources);
  } catch (error) {
    return {
      ...result,
      notes: [
        ...(result.notes ?? []),
        `the search for causes failed: ${errorMessage(error)}. The measured figures are not affected. Report this as a bug in Windtunnel`,
      ],
    };
  }
}

/**
 * Runs all detectors, and returns the result with its diagnosis.
 * @param spans spans of the kept traces, by trace id
 * @param calls what the links have read
 * @param surveyed the result of the system on which they have read it, if that is not the timed one
 * @param resources the members' figures for each second
 */
export function diagnose(
  result: ScenarioResult,
  spans: ReadonlyMap<string, readonly ReceivedSpan[]>,
  log: SpanLog,
  calls?: CallAnalysis,
  surveyed: ScenarioResult = result,
  resources?: readonly MemberResources[],
): ScenarioResult {
  const activity = new Activity(log, Date.parse(result.startedAt));
  const rename = namesInSpans(activity.services, result);
  const renamed = withNames(rename, result);
  const services = renamed.memberResources?.map(({ service }) => service) ?? [];
  const awaited = calls === undefined ? [] : findAwaited(calls);
  const reach = new Reach(result, calls?.load?.requests ?? [], awaited);
  const maxOpen = calls?.load?.maxOpen ?? new Map<string, number>();
  // Only some traces have the links' spans. The samples of the links have all calls.
  const sent = new Map([...spans].map(([traceId, own]) => [traceId, own.filter(({ scope }) => scope !== LINK_SCOPE)]));
  const examined = samplesOf(result, sent).map((sample) => {
    const steps = sample.requests.flatMap((request) => request.steps);
    return examine(
      {
        result: renamed,
        activity,
        sample,
        steps,
        maxOpen,
        resources,
        reached: reach.ofSample(sample, services, rename),
        plans: calls?.plans,
      },
      result,
    );
  });
  const inSpans = examined.flatMap(({ found }) => found);
  const onLinks = (calls === undefined ? [] : examineLinks(result, surveyed, calls, awaited, reach)).filter(
    (each) => !isInSpans(each, rename(each.detection.service), result, activity, inSpans),
  );
  onLinks.push(...examineSurvey(result, activity));
  const all = [...inSpans, ...onLinks];
  const findings = mergeFindings(all);
  const causes = findings.filter(({ minor }) => minor === undefined);
  const isShown = ({ finding }: Found): boolean => causes.some(({ sentence }) => sentence === finding.sentence);
  const isUndecided = all.some((each) => each.detection.isUndecided === true && isShown(each));
  const named = onLinks.filter(isShown);
  // The finding of a lock also names the time for which its holder is idle.
  const idle = onLinks.filter((each) => each.detector === idleTransaction && named.some((cause) => replaces(cause, each)));
  const shown = [...named, ...new Map(idle.map((each) => [causeKey(each), each])).values()].map((each) =>
    withHighestCost(each, onLinks),
  );
  const left = examined.map((each) => withoutTimeOf(shown, each.left));
  const notKnown = left.flatMap((each) => questionsOf(each, causes)).slice(0, MAX_LISTED);
  const { explained, summary } = verdictOf(result, left, { findings: causes, notKnown }, isUndecided);
  // Background work costs no request any time, so it has no part in the verdict.
  const ofLedger = result.ledger?.pass === 'survey' ? findLedgerProblems(surveyed, true) : findLedgerProblems(result);
  return {
    ...result,
    diagnosis: { findings: [...ofLedger, ...findings], notKnown, summary },
    verdicts: { ...result.verdicts, explained },
  };
}

function examineSurvey(result: ScenarioResult, activity: Activity): Found[] {
  const common = { result, activity, steps: [], maxOpen: new Map<string, number>() };
  const found = listSurveySamples(result).flatMap((sample) => {
    const reached = new Set(sample.computing?.map(({ service }) => service));
    return examine({ ...common, sample, reached }, result).found;
  });
  return result.survey?.ownSystem === undefined
    ? found
    : found.map((each) => ({ ...each, finding: { ...each.finding, pass: 'survey' } }));
}

function examineLinks(
  timed: ScenarioResult,
  surveyed: ScenarioResult,
  calls: CallAnalysis,
  awaited: readonly Call[],
  reach: Reach,
): Found[] {
  const activity = new Activity(new LinkLog([...(calls.load?.calls ?? []), ...(calls.pass?.calls ?? [])]), 0);
  if (activity.services.length === 0 && calls.result?.dependencies.some(({ refused }) => refused) !== true) return [];
  const reached = reach.ofLoad('');
  const common = {
    result: surveyed,
    activity,
    reached,
    plans: calls.plans,
    maxOpen: calls.load?.maxOpen ?? new Map<string, number>(),
  };
  const found = linkSamplesOf(surveyed, calls, awaited, reached).flatMap((each) => examine({ ...each, ...common }, timed).found);
  if (surveyed === timed) return found;
  return found
    .filter(({ detector, sample, costMs }) => detector.holdsWithoutLinks === true || isSlowWhenTimed(timed, sample, costMs))
    .map(({ finding, ...rest }) => ({
      ...rest,
      finding: { ...finding, evidence: [...finding.evidence, FROM_SURVEY], pass: 'survey' },
    }));
}

/**
 * Whether the service's own spans have shown these calls to the same detector.
 * @param service the name of the calling service in spans
 */
function isInSpans(
  { detector, detection, sample }: Found,
  service: string,
  result: ScenarioResult,
  spans: Activity,
  inSpans: readonly Found[],
): boolean {
  // The kept traces may lack the route that has a loop. Spans may name a call otherwise, but the title tells a query from a call.
  if (detector === nPlusOne && sample.links?.route !== undefined)
    return inSpans.some(
      (each) =>
        each.detector === nPlusOne &&
        each.detection.service === service &&
        each.detection.title === detection.title &&
        (detection.isMinor === true || each.detection.isMinor !== true),
    );
  const name = detection.subject ?? detection.filledBy;
  const { kind = 'statement' } = result.calls?.byName.find((each) => each.name === name) ?? {};
  const isNew = detection.needsLinks === true || detector.sources?.includes('spans') !== true;
  return !isNew && spans.executions({ service, kind }).length > 0;
}

/** A cause costs the slow requests of a load more than it costs a request that is alone. */
function withHighestCost(shown: Found, all: readonly Found[]): Found {
  return { ...shown, costMs: largestOf(all.filter((each) => causeKey(each) === causeKey(shown)).map(({ costMs }) => costMs)) };
}

/** Shortens the time for which the traces have no span by the share that findings on the links account for. */
function withoutTimeOf(onLinks: readonly Found[], left: Unexplained): Unexplained {
  const { load, phase, requests, noun, meanMs } = left.sample;
  const concerns = ({ sample }: Found): boolean =>
    sample.phase === phase &&
    (sample.links?.route === undefined ||
      (sample.load === load &&
        (noun === 'iteration' || requests.some(({ kept }) => kept.operation === sample.links?.sent[0]?.operation))));
  // A cause explains no more time in the timed pass than it took in the survey, except for a queue, which grows with time.
  const shareOf = ({ finding: { share = 0, pass }, detector, costMs }: Found): number =>
    pass === undefined || detector.isQueue === true ? share : Math.min(share, costMs / (meanMs || 1));
  const rest = onLinks.filter(concerns).reduce((share, each) => share * (1 - shareOf(each)), 1);
  if (rest === 1) return left;
  const steps = left.steps.map((step) =>
    step.part === 'other' || step.kind === 'own' ? { ...step, toMs: step.fromMs + rest * (step.toMs - step.fromMs) } : step,
  );
  return { ...left, steps };
}
