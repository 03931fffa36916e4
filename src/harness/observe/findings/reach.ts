// Decides which services the requests of a load have reached. Only those can be blamed for the requests' time.

import type { Edge } from '../../links/call-report.ts';
import { linkName } from '../../result/parts/calls.ts';
import type { ScenarioResult } from '../../result/schema.ts';
import { routeKey, type Traffic } from '../calls/call.ts';
import type { Sample } from './samples.ts';
import { isStore } from './service-names.ts';

interface StoredConfiguration {
  readonly system?: { readonly services?: readonly { readonly name: string }[] };
  readonly loads?: Readonly<Record<string, { readonly workload?: StoredWorkload } | undefined>>;
}

interface StoredWorkload {
  readonly service?: string;
  readonly url?: string;
}

interface KnownRoute {
  readonly load: string;
  readonly name: string;
  readonly edges: readonly Edge[];
  /** The services whose CPU time the survey has given to the route. */
  readonly working: readonly string[];
}

/** The services that requests have reached. 'all' for a system whose members are alike, so that each gets requests. */
export type Reached = ReadonlySet<string> | 'all';

export function isReached(service: string, reached: Reached): boolean {
  return reached === 'all' || reached.has(service);
}

export class Reach {
  readonly #configuration: StoredConfiguration;
  readonly #routes: readonly KnownRoute[];
  readonly #sent: Traffic['requests'];
  /** The links that were used during the load, and those whose calls cannot be seen. */
  readonly #loadEdges: readonly Edge[];
  readonly #hasLinks: boolean;

  /**
   * @param sent the requests of the load that the links have seen
   * @param awaited the calls during these requests, without those of timers
   */
  constructor({ configuration, calls, survey }: ScenarioResult, sent: Traffic['requests'], awaited: readonly Edge[]) {
    const dependencies = calls?.dependencies ?? [];
    const silent = dependencies.filter(({ unread, refused }) => unread !== undefined || refused === true);
    const surveyed = (survey?.routes ?? []).flatMap(({ load, name, figures }) =>
      figures === undefined ? [] : { load, name, edges: figures.links, working: Object.keys(figures.cpuMs ?? {}) },
    );
    this.#configuration = configuration;
    this.#routes = [...surveyed, ...(calls?.routes ?? []).map((route) => ({ ...route, edges: route.byName, working: [] }))];
    this.#sent = [...new Map(sent.map((request) => [routeKey(request), request])).values()];
    this.#loadEdges = [...new Map([...awaited, ...silent].map((edge) => [linkName(edge), edge])).values()];
    this.#hasLinks = dependencies.length > 0;
  }

  /**
   * Returns the service that got the requests, and those that it called during them, directly or not.
   * @param load empty for all loads
   */
  ofLoad(load: string): Reached {
    const { system, loads = {} } = this.#configuration;
    const last = system?.services?.at(-1)?.name;
    if (last === undefined) return 'all';
    return new Set((load === '' ? Object.keys(loads) : [load]).flatMap((name) => this.#follow(name, last)));
  }

  /**
   * Adds the services that the sample's spans show.
   * @param rename gives a service the name that it has in spans
   */
  ofSample({ load, requests }: Sample, services: readonly string[], rename: (service: string) => string): Reached {
    const byLinks = this.ofLoad(load);
    if (byLinks === 'all') return byLinks;
    const steps = requests.flatMap((request) => request.steps);
    // A statement's span names only the kind of its database. Where no link tells more, the service's name must do.
    const isCalled = (service: string): boolean =>
      steps.some(
        ({ kind, peer }) => peer?.includes(service) === true || (kind === 'statement' && !this.#hasLinks && isStore(service)),
      );
    return new Set([
      ...[...byLinks].map(rename),
      ...requests.flatMap(({ trace }) => trace.spans.map(({ service }) => service)),
      ...steps.flatMap(({ service }) => service ?? []),
      ...services.filter(isCalled),
    ]);
  }

  #follow(load: string, last: string): string[] {
    const { service, url } = this.#configuration.loads?.[load]?.workload ?? {};
    const entry = service ?? last;
    const own = this.#routes.filter((route) => route.load === load);
    const isKnown =
      own.length > 0 && this.#sent.every((each) => each.load !== load || own.some(({ name }) => name === each.name));
    // A link that no single request has used may still serve this load, as after a cache miss.
    const ofRoutes = new Set(isKnown ? this.#routes.flatMap(({ edges }) => edges.map(linkName)) : []);
    const others = this.#loadEdges.filter((edge) => !ofRoutes.has(linkName(edge)));
    const reached = new Set([entry, ...own.flatMap(({ working }) => working)]);
    if (service === undefined && url?.startsWith('/') !== true) {
      // A flow may address any service. Its request went to another one if the default service made none of the calls.
      const elsewhere = own.filter(({ edges }) => !edges.some(({ from }) => from === entry)).flatMap(({ edges }) => edges);
      for (const { from } of [...elsewhere, ...(isKnown ? [] : others)]) reached.add(from);
    }
    const edges = [...own.flatMap((route) => route.edges), ...others];
    for (const caller of reached) for (const { from, to } of edges) if (from === caller) reached.add(to);
    return [...reached];
  }
}
