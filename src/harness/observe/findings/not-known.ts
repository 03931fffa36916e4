// Describes what the detectors left unexplained, and how the user can find it out.

import { lengthOf, totalMs } from '../../../runtime/intervals.ts';
import type { Finding, OpenQuestion } from '../../result/parts/findings.ts';
import { isRemainder } from '../../result/path-parts.ts';
import { findWaitingRoute, type WaitingRoute, waitingWords } from './alone.ts';
import { costOf, type Evidence, isBeyondNoise, languageOf, shareOf, type Unexplained } from './detector.ts';
import { SERVER_ERROR } from './detectors/exception.ts';
import { isReached } from './reach.ts';
import type { Step } from './samples.ts';
import { isDisturbed } from '../../result/parts/subjects.ts';
import { isStarved, isStrained, meanOf, membersOf, othersShareOf } from './usage.ts';
import { canProfile, failureWords, named, percent, time, whereWords } from './format.ts';
import { silentSteps } from './stalls.ts';
import { MIN_MS, MIN_SHARE, VERY_SLOW_MS } from './thresholds.ts';

type Question = Pick<OpenQuestion, 'sentence' | 'wouldTell'> & { readonly waiting?: WaitingRoute };

const NEEDS_SPANS =
  "To find out, start the service with OpenTelemetry's auto-instrumentation, or let it send a Server-Timing header.";

/**
 * Returns the open questions about one sample.
 * @param causes the findings of all samples
 */
export function questionsOf(left: Unexplained, causes: readonly Finding[]): OpenQuestion[] {
  const { sample, result } = left;
  if (isDisturbed(sample) || sample.group === 'typical') return [];
  const questions = sample.group === 'failed' ? aboutFailures(left) : aboutSlowness(left, causes);
  const { load, phase } = sample;
  return questions.map(({ sentence, wouldTell, waiting }) => ({
    sentence: `Not known: ${sentence}${whereWords(sample, result)}.${waiting === undefined ? '' : ` ${waitingWords(waiting)}.`}`,
    wouldTell,
    load,
    phase,
  }));
}

function aboutSlowness(left: Evidence, causes: readonly Finding[]): Question[] {
  const { sample, result, steps } = left;
  const [question] = [...aboutTime(left), ...aboutStart(left), ...aboutStall(left)];
  const hasCause = causes.some(({ load = sample.load, share }) => load === sample.load && share !== undefined);
  const isOpen = question !== undefined || (!hasCause && (sample.requests.length === 0 || shareOf(steps, sample) > 0.5));
  const waiting = isOpen ? findWaitingRoute(result, sample.load) : undefined;
  if (waiting === undefined) return question === undefined ? [] : [question];
  const wouldTell =
    question?.wouldTell ?? 'To find out, add spans around its waits for locks and connections, or run at a lower rate.';
  return [{ sentence: question?.sentence ?? 'what requests wait for', wouldTell, waiting }];
}

function aboutFailures(left: Unexplained): Question[] {
  if (left.areFailuresExplained || !SERVER_ERROR.test(left.sample.code ?? '')) return [];
  const wouldTell =
    left.activity.services.length > 0
      ? "Their spans recorded no exception. Record it on the request's span, or log it as an error."
      : 'To find out, let the service log its errors, or record exceptions on its spans.';
  return [{ sentence: `why ${failureWords(left)}`, wouldTell }];
}

function aboutStart({ sample, steps }: Evidence): Question[] {
  const { cold, requests, meanMs } = sample;
  // If findings already explain most of the time, do not mention that the first requests of the run were slow.
  if (shareOf(steps, sample) < 0.5) return [];
  const coldMs = totalMs(cold) / (cold.length || 1);
  if (cold.length <= requests.length || coldMs < 2 * meanMs + MIN_MS) return [];
  return [
    {
      sentence: `why the slowest requests, which took ${time(coldMs)}, were the first ones. The system may have been cold`,
      wouldTell: 'To find out, run again with a warm-up, such as --warmup 10s.',
    },
  ];
}

function aboutTime(left: Evidence): Question[] {
  const { sample, result } = left;
  const remainder = left.steps.filter(isRemainder);
  if (costOf(remainder, sample) < MIN_MS || shareOf(remainder, sample) <= 0.5) return [];
  const [steps = []] = [...Map.groupBy(remainder, ({ part }) => part).values()].toSorted((a, b) => totalMs(b) - totalMs(a));
  const { sentence, wouldTell } = aboutPart(steps, left);
  const others = othersShareOf(result, sample.during);
  const hasWaited = (result.memberResources ?? []).some((member) => isStarved(member, steps));
  const machine =
    others >= MIN_SHARE && (hasWaited || !isBeyondNoise(steps, left))
      ? `Other programs used ${percent(others)} of the machine, which may be the only cause. To find out, run again on an idle machine.`
      : undefined;
  return [
    {
      sentence: `${sentence}, which is ${percent(shareOf(steps, sample))} of ${sample.words}`,
      wouldTell: `${bystanderWords(left)}${machine ?? wouldTell}`,
    },
  ];
}

/** Names a busy service that got no blame, because it may still take cores from the others. */
function bystanderWords({ result, sample, reached }: Evidence): string {
  const busy = result.memberResources?.find(
    (member) => !isReached(member.service, reached) && isStrained(member, [sample.during]),
  );
  return busy === undefined ? '' : `${named(busy.service)} was busy, but nothing shows that these requests reach it. `;
}

/** Asks about named spans that no detector blamed, because their process may have been stalled meanwhile. */
function aboutStall(left: Evidence): Question[] {
  const steps = silentSteps(left.steps, left).filter((step) => lengthOf(step) >= VERY_SLOW_MS);
  const [longest] = steps.toSorted((a, b) => lengthOf(b) - lengthOf(a));
  if (longest?.service === undefined || shareOf(steps, left.sample) <= 0.5 || !isBeyondNoise(steps, left)) return [];
  const { service, process, name = '' } = longest;
  return [
    {
      sentence: `why ${named(service)} made no progress for ${time(left.activity.silenceMs({ service, process }, longest))}${isRemainder(longest) ? '' : `, while ${named(name)} was open`}`,
      wouldTell: `The process may have been stalled, as by a blocking call. To find out, collect its runtime metrics and a ${profileWords(service, left)}.`,
    },
  ];
}

function profileWords(service: string, { sample }: Evidence): string {
  return canProfile(languageOf(service, sample)) ? 'CPU profile (--cpu-profile)' : 'CPU profile';
}

function aboutPart(steps: readonly Step[], left: Evidence): Question {
  const [kind, service, name] = [steps[0]?.kind, steps[0]?.service ?? '', steps[0]?.name ?? ''];
  const took = time(costOf(steps, left.sample));
  if (kind === undefined)
    return {
      sentence: `what the system does for ${took} per ${left.sample.noun}`,
      wouldTell: `The system sends no spans (traces) for that time. ${callWords(left)}${NEEDS_SPANS}`,
    };
  const members = membersOf(left.result, service);
  const isIdle = members.length > 0 && members.every((member) => meanOf(member, 'cpu', steps) < 0.25);
  if (kind === 'own')
    return {
      sentence: `what ${named(service)} does for ${took} in ${named(name)}, outside all spans`,
      wouldTell: isIdle
        ? 'It used little CPU, so it waits: for a timer, a lock, a file, or a client without instrumentation. To find out, add spans around its steps.'
        : `To find out, record a ${profileWords(service, left)}, or add spans around its steps.`,
    };
  const stoodStill = totalMs(silentSteps(steps, left)) > totalMs(steps) / 2;
  return {
    sentence:
      kind === 'queue'
        ? `why requests wait ${took} in front of ${named(service)}`
        : `why responses of ${named(service)} take ${took} to arrive`,
    wouldTell:
      kind === 'queue' && stoodStill
        ? `The service was stalled meanwhile${isIdle ? ', and used little CPU, as in a blocking call' : ''}. To find out why, collect its runtime metrics and a ${profileWords(service, left)}.`
        : 'The time may be in a proxy, a backlog or the network. If there is a proxy, let it send spans to find out.',
  };
}

/** Says what the links have ruled out, or what they could still show. */
function callWords({ result }: Evidence): string {
  if (result.calls === undefined || result.calls.byName.length === 0) return '';
  if (result.survey === undefined) return 'Add --count-calls to see the calls of each request. ';
  const remedy = result.survey?.ownSystem === undefined ? '' : 'Use --passes combined to see the calls of the whole load. ';
  return `The queries and calls of one request alone are too short to explain it. ${remedy}`;
}
