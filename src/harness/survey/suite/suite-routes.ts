// Finds the route of a test suite's request.

import { maskPathValues } from '../../../telemetry/path-values.ts';
import { looksRandom, looksUnusual } from '../../../telemetry/random-text.ts';
import type { SuiteRequest } from '../../links/suite/suite-traffic.ts';
import type { Route } from '../../result/parts/routes.ts';
import { identifyRoute } from '../../result/routes/identify-route.ts';

/** Matches letters of both cases that do not begin like a word, as 'qDxFH' but not 'getHTML'. */
const MIXED_CASE = /^(?![A-Za-z][a-z]{2})(?=.*[a-z])(?=.+[A-Z])[A-Za-z\d]+$/;

/** Tests invent names, so a segment that is likely a value counts as one. */
export function identifySuiteRoute({ method, target, readBody }: SuiteRequest): Route {
  const [, path = '', search = ''] = /^(?:\w+:\/\/[^/]*)?([^?]*)(.*)$/.exec(target) ?? [];
  const pathname = maskPathValues(path, 'likely', ':id').replaceAll(/[^/]+/g, (segment) =>
    isInvented(segment) ? ':id' : segment,
  );
  const { formerName, ...route } = identifyRoute(method, { pathname, search }, readBody());
  return route.operation === undefined ? route : { ...route, formerName };
}

/** Whether a request carries the messages of an open Socket.IO session. Source: the Engine.IO protocol, "HTTP long-polling". */
export function isSessionPoll({ target }: SuiteRequest): boolean {
  return /[?&]transport=polling(&|$)/.test(target) && /[?&]sid=/.test(target);
}

/** A random name differs in each run, so the gate could never compare its route. */
function isInvented(segment: string): boolean {
  return looksRandom(segment) || (MIXED_CASE.test(segment) && looksUnusual(segment));
}
