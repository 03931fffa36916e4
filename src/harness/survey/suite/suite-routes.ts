// Finds the route of a test suite's request.

import { maskPathValues } from '../../../telemetry/path-values.ts';
import type { SuiteRequest } from '../../links/suite/suite-traffic.ts';
import type { Route } from '../../result/parts/routes.ts';
import { identifyRoute } from '../../result/routes/identify-route.ts';

export function identifySuiteRoute({ method, target, readBody }: SuiteRequest): Route {
  const [, path = '', search = ''] = /^(?:\w+:\/\/[^/]*)?([^?]*)(.*)$/.exec(target) ?? [];
  const pathname = maskPathValues(path, 'invented', ':id');
  return identifyRoute(method, { pathname, search }, readBody());
}

/** Whether a request carries the messages of an open Socket.IO session. Source: the Engine.IO protocol, "HTTP long-polling". */
export function isSessionPoll({ target }: SuiteRequest): boolean {
  return /[?&]transport=polling(&|$)/.test(target) && /[?&]sid=/.test(target);
}
