// Runs the detectors on a finished scenario, and decides whether it is explained.

import { join } from 'node:path';
import { errorMessage } from '../../../runtime/error-message.ts';
import { totalMs } from '../../../runtime/intervals.ts';
import type { Finding, FindingLink } from '../../result/parts/findings.ts';
import type { ScenarioResult } from '../../result/schema.ts';
import type { CallAnalysis } from '../calls/call-analysis.ts';
import { LINK_SCOPE, type ReceivedSpan } from '../traces/received-span.ts';
import { readTraces } from '../traces/trace-file.ts';
import { Activity } from './activity.ts';
import { type Detection, type Detector, type Evidence, shareOf, sizeOf } from './detector.ts';
import { DETECTORS } from './detectors/registry.ts';
import { LinkLog } from './link-log.ts';
import { linkSamplesOf } from './link-samples.ts';
import { type Found, mergeFindings } from './merge-findings.ts';
import { questionsOf } from './not-known.ts';
import { type Sample, samplesOf } from './samples.ts';
import { isDisturbed } from '../../result/parts/subjects.ts';
import { withNamesOf } from './service-names.ts';
import type { SpanLog } from './span-log.ts';
import { verdictOf } from './verdict.ts';
import { percent, routeWords, whereWords } from './format.ts';

const MAX_QUESTIONS = 3;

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
): Promise<ScenarioResult> {
  try {
    const file = result.traces?.file;
    return diagnose(result, file === undefined ? new Map() : await readTraces(join(folder, file)), log, calls, surveyed);
  } catch (error) {
    return { ...result, notes: [...(result.notes ?? []), `the search for causes failed: ${errorMessage(error)}`] };
  }
}

/**
 * Runs all detectors, and returns the result with its diagnosis.
 * @param spans spans of the kept traces, by trace id
 * @param calls what the links have read
 * @param surveyed the result of the system on which they have read it, if that is not the timed one
 */
export function diagnose(
  result: ScenarioResult,
  spans: ReadonlyMap<string, readonly ReceivedSpan[]>,
  log: SpanLog,
  calls?: CallAnalysis,
  surveyed: ScenarioResult = result,
): ScenarioResult {
  const activity = new Activity(log, Date.parse(result.startedAt));
  const renamed = withNamesOf(activity.services, result);
  // Only some traces have the links' spans. The samples of the links have all calls.
  const sent = new Map([...spans].map(([traceId, own]) => [traceId, own.filter(({ scope }) => scope !== LINK_SCOPE)]));
  const examined = samplesOf(result, sent).map((sample) =>
    examine({ result: renamed, activity, sample, steps: sample.requests.flatMap(({ steps }) => steps) }),
  );
  const onLinks =
    calls === undefined ? [] : examineLinks(surveyed, calls).filter((each) => !isInSpans(each, result, renamed, activity));
  const all = [...examined.flatMap(({ found }) => found), ...onLinks];
  const findings = mergeFindings(all);
  const isShown = ({ finding }: Found): boolean => findings.some(({ sentence }) => sentence === finding.sentence);
  const isUndecided = all.some((each) => each.detection.isUndecided === true && isShown(each));
  const left = examined.map((each) => withoutTimeOf(onLinks.filter(isShown), each.left));
  const notKnown = left.flatMap(questionsOf).slice(0, MAX_QUESTIONS);
  const { explained, summary } = verdictOf(result, left, { findings, notKnown }, isUndecided);
  return { ...result, diagnosis: { findings, notKnown, summary }, verdicts: { ...result.verdicts, explained } };
}

function examineLinks(result: ScenarioResult, calls: CallAnalysis): Found[] {
  const activity = new Activity(new LinkLog([...(calls.load?.calls ?? []), ...(calls.pass?.calls ?? [])]), 0);
  if (activity.services.length === 0 && calls.result?.dependencies.some(({ refused }) => refused) !== true) return [];
  return linkSamplesOf(result, calls).flatMap((each) => examine({ ...each, result, activity }).found);
}

/** Whether the service's own spans have shown these calls to the same detector. */
function isInSpans({ detector, detection }: Found, result: ScenarioResult, renamed: ScenarioResult, spans: Activity): boolean {
  const at = result.memberResources?.findIndex(({ service }) => service === detection.service) ?? -1;
  const service = renamed.memberResources?.[at]?.service ?? detection.service;
  const name = detection.subject ?? detection.filledBy;
  const { kind = 'statement' } = result.calls?.byName.find((each) => each.name === name) ?? {};
  const isNew = detection.needsLinks === true || detector.sources?.includes('spans') !== true;
  return !isNew && spans.executions({ service, kind }).length > 0;
}

/** Shortens the time for which the traces have no span by the share that findings on the links account for. */
function withoutTimeOf(onLinks: readonly Found[], left: Evidence): Evidence {
  const { load, phase, requests, noun } = left.sample;
  const concerns = ({ sample }: Found): boolean =>
    sample.phase === phase &&
    (sample.links?.route === undefined ||
      (sample.load === load &&
        (noun === 'iteration' || requests.some(({ kept }) => kept.operation === sample.links?.sent[0]?.operation))));
  const rest = onLinks.filter(concerns).reduce((share, { finding }) => share * (1 - (finding.share ?? 0)), 1);
  if (rest === 1) return left;
  const steps = left.steps.map((step) =>
    step.part === 'other' || step.kind === 'own' ? { ...step, toMs: step.fromMs + rest * (step.toMs - step.fromMs) } : step,
  );
  return { ...left, steps };
}

/** Runs the detectors on one sample. `left` has the steps that no detector accounted for. */
function examine(given: Omit<Evidence, 'areFailuresExplained'>): { found: Found[]; left: Evidence } {
  let left: Evidence = { ...given, areFailuresExplained: false };
  const found: Found[] = [];
  const applies = ({ duringFaults, sources = ['spans'] }: Detector): boolean =>
    sources.includes(given.sample.links === undefined ? 'spans' : 'links') &&
    (duringFaults === true || !isDisturbed(given.sample));
  for (const detector of DETECTORS.filter(applies)) {
    const detections = detector.detect(left);
    found.push(...detections.flatMap((detection) => foundOf(detector, detection, left)));
    const taken = new Set(detections.flatMap(({ steps }) => steps));
    left = {
      ...left,
      steps: left.steps.filter((step) => !taken.has(step)),
      areFailuresExplained: left.areFailuresExplained || detections.some(({ explainsFailures }) => explainsFailures),
    };
  }
  return { found, left };
}

function foundOf(detector: Detector, detection: Detection, { sample, result }: Evidence): Found[] {
  const { service, sentence, evidence, including, explainsFailures } = detection;
  const link =
    detection.link ?? (sample.links === undefined ? traceOf(detection, sample) : { to: 'log', member: service, calls: true });
  if (link === undefined) return [];
  const share = shareOfDetection(detection, sample);
  const cost = share === undefined ? '' : `: ${percent(share)} of ${sample.words}`;
  const { load, phase, group, links } = sample;
  const finding: Finding = {
    kind: detector.kind,
    sentence: `${sentence}${cost}${whereWords(sample, result)}${including === undefined ? '' : `, including ${including}`}.`,
    evidence: [
      ...evidence,
      ...(links === undefined ? [] : routeWords(detection, result, share === undefined ? undefined : links.route)),
    ],
    link,
    ...(service !== '' && { service }),
    ...(load !== '' && { load }),
    phase,
    ...(share !== undefined && group === 'tail' && { share }),
  };
  // Findings in phases without faults come first. Within a phase, failed requests come first, then slow requests, then typical
  // requests.
  const rank = explainsFailures === true ? 2 : group === 'tail' ? 1 : 0;
  return [{ finding, detector, detection, sample, weight: (isDisturbed(sample) ? 0 : 10) + 2 * rank + (share ?? 0) }];
}

function shareOfDetection({ steps, totalMs: allMs }: Detection, sample: Sample): number | undefined {
  if (allMs !== undefined) return Math.min(1, allMs / sizeOf(sample) / (sample.meanMs || 1));
  return steps.length > 0 ? shareOf(steps, sample) : undefined;
}

function traceOf({ steps }: Detection, { requests }: Sample): FindingLink | undefined {
  const [most] = [...Map.groupBy(steps, ({ traceId }) => traceId)].toSorted(([, a], [, b]) => totalMs(b) - totalMs(a));
  const traceId = most?.[0] ?? requests[0]?.kept.traceId;
  return traceId === undefined ? undefined : { to: 'trace', traceId };
}
