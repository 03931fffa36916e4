// Runs the detectors on a finished scenario, and decides whether it is explained.

import { join } from 'node:path';
import { errorMessage } from '../../../runtime/error-message.ts';
import type { Finding, FindingLink } from '../../result/parts/findings.ts';
import type { ScenarioResult } from '../../result/schema.ts';
import type { ReceivedSpan } from '../traces/received-span.ts';
import { readTraces } from '../traces/trace-file.ts';
import { Activity } from './activity.ts';
import { type Detection, type Evidence, shareOf } from './detector.ts';
import { lock } from './detectors/lock.ts';
import { nPlusOne } from './detectors/n-plus-one.ts';
import { DETECTORS } from './detectors/registry.ts';
import { tooFewWorkers } from './detectors/too-few-workers.ts';
import { totalMs } from './intervals.ts';
import { questionsOf } from './not-known.ts';
import { isDisturbed, type Sample, samplesOf } from './samples.ts';
import { withNamesOf } from './service-names.ts';
import type { SpanLog } from './span-log.ts';
import { verdictOf } from './verdict.ts';
import { percent, whereWords } from './format.ts';

const MAX_FINDINGS = 10;
const MAX_QUESTIONS = 3;

/**
 * Adds the diagnosis and the verdict `explained`. If the diagnosis throws, the result gets a note instead.
 * @param folder folder of run.json
 */
export async function withDiagnosis(result: ScenarioResult, log: SpanLog, folder: string): Promise<ScenarioResult> {
  try {
    const file = result.traces?.file;
    return diagnose(result, file === undefined ? new Map() : await readTraces(join(folder, file)), log);
  } catch (error) {
    return { ...result, notes: [...(result.notes ?? []), `the search for causes failed: ${errorMessage(error)}`] };
  }
}

/**
 * Runs all detectors, and returns the result with its diagnosis.
 * @param spans spans of the kept traces, by trace id
 */
export function diagnose(
  result: ScenarioResult,
  spans: ReadonlyMap<string, readonly ReceivedSpan[]>,
  log: SpanLog,
): ScenarioResult {
  const activity = new Activity(log, Date.parse(result.startedAt));
  const renamed = withNamesOf(activity.services, result);
  const examined = samplesOf(result, spans).map((sample) => examine(sample, renamed, activity));
  const all = examined.flatMap(({ found }) => found);
  const findings = findingsOf(all);
  const isUndecided = all.some((each) => each.isUndecided && findings.some(({ sentence }) => sentence === each.finding.sentence));
  const left = examined.map((each) => each.left);
  const notKnown = left.flatMap(questionsOf).slice(0, MAX_QUESTIONS);
  const { explained, summary } = verdictOf(result, left, { findings, notKnown }, isUndecided);
  return { ...result, diagnosis: { findings, notKnown, summary }, verdicts: { ...result.verdicts, explained } };
}

interface Found {
  readonly finding: Finding;
  /** Identifies the cause, so that its findings in several samples can be merged. */
  readonly key: string;
  readonly weight: number;
  readonly isUndecided: boolean;
  readonly detection: Detection;
}

function keyOf(kind: string, service: string, subject: string): string {
  return JSON.stringify([kind, service, subject]);
}

/** Whether `symptom` is a queue that `cause` fills. */
function isSymptomOf(symptom: Found, cause: Found): boolean {
  const [queue, filler] = [symptom.detection, cause.detection];
  if (queue.service !== filler.service) return false;
  const fills = queue.filledBy !== undefined && queue.filledBy === filler.subject;
  if (cause.finding.kind === nPlusOne.kind) return fills;
  // Requests that wait for a lock occupy workers, whether or not a span shows the wait.
  return cause.finding.kind === lock.kind && (fills || symptom.finding.kind === tooFewWorkers.kind);
}

/** Returns one finding for each cause, the most important first. A symptom becomes evidence of its cause. */
function findingsOf(found: readonly Found[]): Finding[] {
  const sorted = found.toSorted((a, b) => b.weight - a.weight);
  const distinct = sorted.filter(({ key }, at) => sorted.findIndex((each) => each.key === key) === at);
  const byCause = Map.groupBy(distinct, (each) => distinct.find((cause) => isSymptomOf(each, cause)) ?? each);
  return [...byCause].slice(0, MAX_FINDINGS).map(([cause, all]) => {
    const symptoms = all.filter((each) => each !== cause).map(({ finding }) => `As a result, ${finding.sentence}`);
    return { ...cause.finding, evidence: [...cause.finding.evidence, ...symptoms] };
  });
}

/** Runs the detectors on one sample. `left` has the steps that no detector accounted for. */
function examine(sample: Sample, result: ScenarioResult, activity: Activity): { found: Found[]; left: Evidence } {
  let left: Evidence = {
    result,
    activity,
    sample,
    steps: sample.requests.flatMap(({ steps }) => steps),
    areFailuresExplained: false,
  };
  const found: Found[] = [];
  for (const detector of DETECTORS.filter(({ duringFaults }) => duringFaults === true || !isDisturbed(sample))) {
    const detections = detector.detect(left);
    found.push(...detections.flatMap((detection) => foundOf(detector.kind, detection, left)));
    const taken = new Set(detections.flatMap(({ steps }) => steps));
    left = {
      ...left,
      steps: left.steps.filter((step) => !taken.has(step)),
      areFailuresExplained: left.areFailuresExplained || detections.some(({ explainsFailures }) => explainsFailures),
    };
  }
  return { found, left };
}

function foundOf(kind: string, detection: Detection, { sample, result }: Evidence): Found[] {
  const { service, subject = '', sentence, evidence, steps, including, explainsFailures, isUndecided = false } = detection;
  const link = detection.link ?? traceOf(detection, sample);
  if (link === undefined) return [];
  const share = steps.length > 0 ? shareOf(steps, sample) : undefined;
  const cost = share === undefined ? '' : `: ${percent(share)} of ${sample.words}`;
  const { load, phase, group } = sample;
  const finding: Finding = {
    kind,
    sentence: `${sentence}${cost}${whereWords(sample, result)}${including === undefined ? '' : `, including ${including}`}.`,
    evidence: [...evidence],
    link,
    ...(service !== '' && { service }),
    load,
    phase,
    ...(share !== undefined && group === 'tail' && { share }),
  };
  // Findings in phases without faults come first. Within a phase, failed requests come first, then slow requests, then typical
  // requests.
  const rank = explainsFailures === true ? 2 : group === 'tail' ? 1 : 0;
  return [
    {
      finding,
      isUndecided,
      key: keyOf(kind, service, subject),
      detection,
      weight: (isDisturbed(sample) ? 0 : 10) + 2 * rank + (share ?? 0),
    },
  ];
}

function traceOf({ steps }: Detection, { requests }: Sample): FindingLink | undefined {
  const [most] = [...Map.groupBy(steps, ({ traceId }) => traceId)].toSorted(([, a], [, b]) => totalMs(b) - totalMs(a));
  const traceId = most?.[0] ?? requests[0]?.kept.traceId;
  return traceId === undefined ? undefined : { to: 'trace', traceId };
}
