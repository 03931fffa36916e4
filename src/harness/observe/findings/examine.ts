// Runs the detectors on one sample, and turns their detections into findings.

import { totalMs } from '../../../runtime/intervals.ts';
import type { Finding, FindingLink } from '../../result/parts/findings.ts';
import { isDisturbed } from '../../result/parts/subjects.ts';
import type { ScenarioResult } from '../../result/schema.ts';
import { findWaitingRoute, waitingWords } from './alone.ts';
import { chooseDetections, listExplainedSteps } from './choose-detections.ts';
import { type Detection, type Detector, type Evidence, sizeOf, type Unexplained } from './detector.ts';
import { DETECTORS } from './detectors/registry.ts';
import { percent, routeWords, whereWords } from './format.ts';
import { findRoutes, writeHeadline } from './headline.ts';
import type { Found } from './merge-findings.ts';
import { isReached } from './reach.ts';
import type { Sample } from './samples.ts';
import { describeCallSites, findCallSites, isIssuedOnHotLine } from './survey-samples.ts';

/**
 * Gives every detector the whole evidence of one sample, and then chooses among their detections.
 * @param timed the result that gets the findings
 */
export function examine(evidence: Evidence, timed: ScenarioResult): { found: Found[]; left: Unexplained } {
  const { sample, reached } = evidence;
  const claims = DETECTORS.filter((detector) => appliesTo(sample, detector)).map((detector) => ({
    detector,
    detections: detector.detect(evidence).filter(({ service, metIn = service }) => isReached(metIn, reached)),
  }));
  const chosen = chooseDetections(claims, evidence);
  const found = chosen.flatMap(({ detector, detections }) =>
    detections.flatMap((each) => foundOf(detector, each, sample, timed)),
  );
  const explained = new Set(found.flatMap(({ detection }) => listExplainedSteps(detection)));
  const steps = evidence.steps.filter((step) => !explained.has(step));
  const areFailuresExplained = found.some(({ detection }) => detection.explainsFailures === true);
  return { found, left: { ...evidence, steps, areFailuresExplained } };
}

function appliesTo(sample: Sample, { duringFaults, sources = ['spans'] }: Detector): boolean {
  if (isDisturbed(sample) && duringFaults !== true) return false;
  if (sample.links === undefined) return sources.includes('spans');
  return sources.includes(sample.computing === undefined ? 'links' : 'survey');
}

function foundOf(detector: Detector, detection: Detection, sample: Sample, result: ScenarioResult): Found[] {
  const { service, subject, sentence, evidence, including, steps, isMinor = false } = detection;
  const { load, phase, group, links } = sample;
  const link = detection.link ?? (links === undefined ? traceOf(detection, sample) : { to: 'calls', member: service });
  if (link === undefined) return [];
  const costMs = (detection.totalMs ?? totalMs(steps)) / sizeOf(sample);
  const share = detection.totalMs !== undefined || steps.length > 0 ? Math.min(1, costMs / (sample.meanMs || 1)) : undefined;
  const cost = share === undefined ? '' : `: ${percent(share)} of ${sample.words}`;
  const waiting = detector.isQueue === true && !isDisturbed(sample) ? findWaitingRoute(result, load, subject) : undefined;
  const routes = findRoutes(detection, sample, result);
  const [site] = findCallSites(detection, sample, result);
  const place = detection.place ?? (site && `It is issued in ${site.code}.`);
  const finding: Finding = {
    kind: detector.kind,
    headline: writeHeadline(detector, detection, sample, share),
    sentence: `${sentence}${cost}${whereWords(sample, result)}${including === undefined ? '' : `, including ${including}`}.`,
    evidence: [
      ...describeCallSites(detection, sample, result),
      ...evidence,
      ...(waiting === undefined ? [] : [`${waitingWords(waiting)}.`]),
      ...(links === undefined
        ? []
        : routeWords(detection, result, share === undefined ? waiting?.name : (links.route ?? waiting?.name))),
    ],
    conclusion: `${sentence}${whereWords(sample, result)}.`,
    ...(place !== undefined && { place }),
    remedy: detection.remedy ?? detector.remedy,
    link,
    ...(service !== '' && { service }),
    ...(load !== '' && { load }),
    ...(routes.length > 0 && { routes }),
    phase,
    ...(share !== undefined && group === 'tail' && !isMinor && { share }),
    ...(isMinor && { minor: true }),
  };
  const isOnHotLine = isIssuedOnHotLine(detection, sample, result);
  return [{ finding, detector, detection, sample, share: share ?? 0, costMs, isOnHotLine }];
}

function traceOf({ steps }: Detection, { requests }: Sample): FindingLink | undefined {
  const [most] = [...Map.groupBy(steps, ({ traceId }) => traceId)].toSorted(([, a], [, b]) => totalMs(b) - totalMs(a));
  const traceId = most?.[0] ?? requests[0]?.kept.traceId;
  return traceId === undefined ? undefined : { to: 'trace', traceId };
}
