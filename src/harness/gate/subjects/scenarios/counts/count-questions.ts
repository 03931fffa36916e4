// Says for each route and each link whether the single requests could compare it. Changed counts are subjects of their own.

import { plural } from '../../../../../runtime/numbers.ts';
import { linkName } from '../../../../result/parts/calls.ts';
import type { PlannedQuestion, Question } from '../../../../result/parts/questions.ts';
import { SIDES } from '../../benchmarks/paired-round.ts';
import { alwaysFails, type CountedRoute, isCompared, isMissed, type PassReadings, type RouteSide } from './counted-routes.ts';
import { makeId, askRoute } from '../../../lists/listed-ids.ts';

export function nameRoute(scenario: string, route: Pick<CountedRoute, 'load' | 'name'>): string {
  return askRoute(scenario, route).name;
}

export function answerRoute(scenario: string, route: CountedRoute, readings: PassReadings): Question {
  const { name, base, head } = route;
  const asked = askAboutRoute(scenario, route);
  if (isCompared(route)) return { ...asked, answer: 'held' };
  const open = (why: string, remedy: string): Question => leaveOpen(asked, `${name} was not counted, because ${why}`, remedy);
  if (alwaysFails(base) && alwaysFails(head))
    return open(`it fails in both commits${describeStatus(head)}`, adviseOnStatus(head.failedStatus));
  if (alwaysFails(base) && head.sent > head.failed)
    return exclude(asked, `${name} works only in HEAD, so its counts have nothing to be compared with`);
  if (base.sent === 0 && head.sent >= readings.head.rounds)
    return open('BASE never got it, so the load may have stopped early there', 'Make the load work in both commits.');
  const side = head.requests.length === 0 && base.sent > 0 ? 'head' : 'base';
  const [{ sent, failed }, commit] = [route[side], side.toUpperCase()];
  if (sent === 0)
    return open(
      `${commit} never got it in ${plural(readings[side].rounds, 'iteration')}`,
      'Send it in every iteration, and give one name to requests that differ only in a value (`name`, or `tags.name` in k6).',
    );
  if (failed > sent / 3)
    return open(
      `${failed} of ${plural(sent, 'request')} to ${commit} failed${describeStatus(route[side])}`,
      'Repair the request, or leave it out.',
    );
  if (SIDES.some((each) => readings[each].isTruncated))
    return open('the system made more calls than the gate can record', 'Look for a loop of calls, or test with less data.');
  if (SIDES.some((each) => readings[each].sent.some(({ outcome }) => outcome === 'abandoned')))
    return open(
      'the system may still have worked on a request that got no response',
      'Repair that request, or raise its timeout.',
    );
  return base.requests.length + head.requests.length === 0
    ? exclude(asked, `the load never sends ${name} alone, so its calls cannot be told from those of other requests`)
    : open(
        `its requests to ${commit} overlapped with others`,
        'Send it in a load of its own, or after the previous request has ended.',
      );
}

/** Answers a route whose counting has ended before its few costly requests could be told from chance. */
export function answerOutlier(scenario: string, route: CountedRoute): Question {
  return leaveOpen(
    { ...askRoute(scenario, route), figure: 'rare requests' },
    `${route.name} exceeded a count's limit in HEAD, but too rarely in ${plural(route.head.requests.length, 'request')} to rule out chance`,
    'Let the load reach that branch more often, or shorten its iterations.',
  );
}

export function answerLinks(scenario: string, readings: PassReadings): Question[] {
  const gaps = SIDES.flatMap((side) => readings[side].gaps.map((gap) => ({ ...gap, commit: side.toUpperCase() })));
  const ask = (name: string): PlannedQuestion => ({ topic: 'link', name: makeId(scenario, name) });
  const failure = gaps.find(({ isFailure }) => isFailure);
  if (failure !== undefined) {
    const reason = `the calls of ${scenario} were not counted in ${failure.commit}, because ${failure.reason}`;
    return [leaveOpen(ask('links'), reason, 'Repair that, or do without these counts: `readCalls: false` in the scenario.')];
  }
  const used = new Map(SIDES.flatMap((side) => readings[side].links).map((link) => [linkName(link), link]));
  const ofLinks = [...used].map(([name, link]): Question => {
    const gap = gaps.find((each) => isMissed(link, each));
    if (gap === undefined) return { ...ask(name), answer: 'held' };
    const reason = `the calls from ${link.from} to ${link.to} were not counted in ${gap.commit}, because ${gap.reason}`;
    return leaveOpen(ask(name), reason, 'Connect the services in the same way in both commits.');
  });
  const unseen = gaps.filter((gap) => ![...used.values()].some((link) => isMissed(link, gap)));
  const ofGaps = [...new Map(unseen.map(({ service, reason }) => [service, reason]))].map(([service, reason]) =>
    exclude(ask(service === undefined ? 'links' : `links of ${service}`), `calls are not counted, because ${reason}`),
  );
  return [...ofLinks, ...ofGaps];
}

/**
 * Answers a gate of counts alone, if no link can see the queries. Without times, nothing else would show a new loop of queries.
 */
export function answerUnseenQueries(scenario: string, reason: string): Question {
  const asked: PlannedQuestion = { topic: 'link', name: makeId(scenario, 'queries') };
  return leaveOpen(asked, reason, 'Leave out --counts-only, so that the gate compares times and CPU time.');
}

export function askAboutRoute(scenario: string, route: Pick<CountedRoute, 'load' | 'name'>): PlannedQuestion {
  return { ...askRoute(scenario, route), figure: 'counts' };
}

function leaveOpen(asked: PlannedQuestion, reason: string, remedy: string): Question {
  return { ...asked, answer: 'not answered', reason, remedy };
}

function exclude(asked: PlannedQuestion, reason: string): Question {
  return { ...asked, answer: 'outside the scope', reason };
}

function describeStatus({ failedStatus }: RouteSide): string {
  return failedStatus === undefined ? '' : ` (status ${failedStatus})`;
}

function adviseOnStatus(status = 0): string {
  if (status === 401) return 'Log in with valid credentials, in the script or with -H or --user.';
  if (status < 500) return 'Repair the request, or leave it out.';
  return "The command `run` quotes the server's error. A new database may need its migrations, with --setup.";
}
