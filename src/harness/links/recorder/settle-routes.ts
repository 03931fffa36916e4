import type { RouteNames } from '../route-names.ts';
import type { DirectionCounters } from '../rule.ts';

/** Returns a function that gives the final name of each route in these counters. The paths of gRPC hold no values. */
export function settleRoutes(counters: readonly DirectionCounters[], names: RouteNames): (to: string, route: string) => string {
  const isGrpc = (to: string, route: string): boolean =>
    /^POST \/[\w.]*[A-Z]\w*\/\w+$/.test(route) &&
    counters.some((each) => each.to === to && each.calls?.protocols.includes('grpc'));
  const routes = counters.flatMap(({ to, calls }) => (calls?.routes ?? []).map(({ route }) => [to, route] as const));
  const rename = names.settle(routes.filter(([to, route]) => !isGrpc(to, route)));
  return (to, route) => (isGrpc(to, route) ? route : rename(to, route));
}
