// Builds the single requests of both sides of the scenario `shop`. The default route is `GET /a` of the load `web`.

import type { SingleRequest } from '../../../../observe/calls/attribution.ts';
import { makeCalls, makeRequests, mapOf } from '../../../../observe/calls/testing/builders.ts';
import type { SurveyReading } from '../../../../survey/survey.ts';
import { makeReading } from '../../../../survey/testing/fakes.ts';
import type { CountedRoute } from '../counts/counted-routes.ts';
import { pairRoutes } from '../counts/counted-routes.ts';

export const ASKED = { topic: 'route', name: 'shop web: GET /a', route: { scenario: 'shop', load: 'web', name: 'GET /a' } };

/** Returns the fields that name a figure of the default route. */
export function nameOf(figure: string) {
  const label = { experiment: 'shop', load: 'web', part: 'GET /a', figure };
  return { kind: 'scenario', id: `${ASKED.name} ${figure}`, question: { ...ASKED, figure }, ...label };
}

/** Returns a reading in which all successful requests were alone. */
export function readingOf(sent: readonly SingleRequest[], more = {}): SurveyReading {
  return makeReading(
    sent.filter(({ outcome }) => outcome === 'ok'),
    { sent, rounds: 30, ...more },
  );
}

export function pairOf(base: readonly SingleRequest[], head: readonly SingleRequest[]): CountedRoute {
  return pairRoutes({ base: readingOf(base), head: readingOf(head) })[0];
}

export function withQueries(requests: number, queries: number, more = {}): SingleRequest[] {
  return makeRequests(requests, { calls: makeCalls(queries), ...more });
}

export function failingWith(requests: number, status?: number, more = {}): SingleRequest[] {
  return makeRequests(requests, { outcome: 'failed', status, ...more });
}

export function withCpuMs(requests: number, api: number, others = {}, more = {}): SingleRequest[] {
  return makeRequests(requests, { cpuMs: mapOf({ api, ...others }), ...more });
}
