// Leaves one finding for each cause, although several samples, detectors and sources may have seen it.

import type { Finding } from '../../result/parts/findings.ts';
import type { Detection, Detector } from './detector.ts';
import { largeResult } from './detectors/large-result.ts';
import { lock } from './detectors/lock.ts';
import { nPlusOne } from './detectors/n-plus-one.ts';
import { DETECTORS } from './detectors/registry.ts';
import { saturatedCpu } from './detectors/saturated-cpu.ts';
import { slowDownstream } from './detectors/slow-downstream.ts';
import { tooFewWorkers } from './detectors/too-few-workers.ts';
import type { Sample } from './samples.ts';

const MAX_FINDINGS = 10;

export interface Found {
  readonly finding: Finding;
  readonly detector: Detector;
  readonly detection: Detection;
  readonly sample: Sample;
  readonly weight: number;
}

/** Returns one finding for each cause, the most important first. A symptom becomes evidence of its cause. */
export function mergeFindings(found: readonly Found[]): Finding[] {
  const keyOf = ({ detector, detection: { service, subject = '' } }: Found): string =>
    JSON.stringify([detector.kind, service, subject]);
  const best = [...Map.groupBy(found, keyOf).values()].map((same) => same.reduce((a, b) => (isBetter(b, a) ? b : a)));
  const distinct = best.filter((each) => !found.some((other) => replaces(other, each))).sort((a, b) => b.weight - a.weight);
  const causeOf = (symptom: Found): Found => {
    const cause = distinct.find((each) => isSymptomOf(symptom, each));
    return cause === undefined ? symptom : causeOf(cause);
  };
  return [...Map.groupBy(distinct, causeOf)].slice(0, MAX_FINDINGS).map(([cause, all]) => {
    const symptoms = all.filter((each) => each !== cause).map(({ finding }) => `As a result, ${finding.sentence}`);
    return { ...cause.finding, evidence: [...cause.finding.evidence, ...symptoms] };
  });
}

/**
 * Spans say the most about a cause, unless it lies in a transaction.
 * The calls of one route follow, then those of all requests, then those of the slow ones.
 */
function isBetter(one: Found, other: Found): boolean {
  const rankOf = ({ sample: { links } }: Found): number =>
    links === undefined ? -2 : links.route === undefined ? links.minMs : -1;
  const knowsMore = Number(one.detection.needsLinks === true) - Number(other.detection.needsLinks === true);
  return (knowsMore || rankOf(other) - rankOf(one) || one.weight - other.weight) > 0;
}

/** Whether `cause` accounts for what `other` says. Within one sample, the order of the detectors ensures that. */
function replaces(cause: Found, other: Found): boolean {
  if (cause.sample.links === undefined && other.sample.links === undefined) return false;
  const [{ service, subject, covers = [] }, seen] = [cause.detection, other.detection];
  // A proxy waits for the service behind it, whose own finding says why.
  if (other.detector === slowDownstream && seen.peer === service && seen.service !== cause.detection.peer)
    return cause.finding.share !== undefined;
  if (cause.detector === nPlusOne && other.detector === nPlusOne)
    return other.sample.requests.length === 0 && covers.includes(seen.subject ?? '');
  if (seen.subject === undefined || DETECTORS.indexOf(cause.detector) >= DETECTORS.indexOf(other.detector)) return false;
  return (subject === seen.subject && service === seen.service) || covers.includes(seen.subject);
}

/** Whether `symptom` is a queue that `cause` fills, or a CPU that it keeps busy. */
function isSymptomOf(symptom: Found, cause: Found): boolean {
  const [queue, filler] = [symptom.detection, cause.detection];
  if (symptom.detector === saturatedCpu && cause.sample.links !== undefined) {
    const isWorkOfCaller = cause.detector === nPlusOne || cause.detector === largeResult;
    const isMuch = isWorkOfCaller || (cause.finding.share ?? 0) >= 0.3;
    return queue.service === filler.peer ? isMuch : queue.service === filler.service && isWorkOfCaller;
  }
  if (queue.service !== filler.service) return false;
  const fills = queue.filledBy !== undefined && queue.filledBy === filler.subject;
  if (cause.detector === nPlusOne) return fills;
  // Requests that wait for a lock occupy workers, whether or not a span shows the wait.
  return cause.detector === lock && (fills || symptom.detector === tooFewWorkers);
}
