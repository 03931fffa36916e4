// Compares the CPU profiles of a scenario's whole load, and finds the routes that call a function which grew there.

import { sum } from '../../../../runtime/sum.ts';
import { selectLargest } from '../../../compare/figures/count-rule.ts';
import { findGrownFunctions, MIN_PROFILE_GAIN } from '../../../compare/figures/grown-functions.ts';
import { listFunctionTimes, type ProfiledResult, withFunctionKeys } from '../../../compare/figures/load-profile.ts';
import { chargeFunctions } from '../../../observe/profiles/own-functions.ts';
import type { GateCause } from '../../../result/documents/causes.ts';
import { listSamples } from '../../../survey/route-code.ts';
import type { CountedRoute } from './counts/counted-routes.ts';

/** A function with a smaller share of a route's samples may be background work that ran beside its requests. */
const MIN_ROUTE_SHARE = 0.1;

/** Returns the functions whose own time grew. A profile knows no routes, so the times are divided by all requests. */
export function findSlowerFunctions(base: ProfiledResult, head: ProfiledResult): GateCause[] {
  const services = [...new Set(head.profiles?.map(({ service }) => service))];
  const allMs = sum(
    services.flatMap((service) => listFunctionTimes(head, service)),
    ({ time }) => time,
  );
  const min = { factor: MIN_PROFILE_GAIN.factor, time: MIN_PROFILE_GAIN.share * allMs };
  const causes: GateCause[] = [];
  for (const service of services) {
    if (base.profiles?.some((each) => each.service === service) !== true) continue;
    const [before, after] = withFunctionKeys(listFunctionTimes(base, service), listFunctionTimes(head, service));
    for (const {
      entry: { code },
      ...times
    } of findGrownFunctions(before, after, min))
      causes.push({ kind: 'function', name: `${code.name} ${code.file ?? ''}`.trim(), service, unit: 'ms', ...times, code });
  }
  return selectLargest(causes);
}

/** Returns the routes whose single requests have spent time in the function. A scenario's only route needs no profile. */
export function findCallingRoutes({ service, code }: GateCause, routes: readonly CountedRoute[]): CountedRoute[] {
  return routes.filter(({ head }) => {
    const functions = chargeFunctions(listSamples(head.requests, service));
    if (functions.length === 0) return routes.length === 1;
    const own = functions.filter(({ place }) => place.name === code?.name && place.file === code.file);
    return sum(own, ({ ms }) => ms) >= MIN_ROUTE_SHARE * sum(functions, ({ ms }) => ms);
  });
}
