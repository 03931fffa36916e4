// Works out the members and jobs of a compose file, and the ports that they listen on.

import { didYouMean } from '../../../../runtime/did-you-mean.ts';
import { strangersIn } from '../../found/metrics-paths.ts';
import type { Member } from '../../running-system.ts';
import { definition, RESERVED } from '../../services/options.ts';
import { APP, nameHostService } from './app/options.ts';
import type { ComposeModel, ModelService } from './model.ts';
import { hasComposeFiles, type ServiceSettings, type ValidComposeFile } from './options.ts';
import { exposedTcp, isFixed, mainFirst, publishedTcp } from './ports.ts';

export interface ServiceOutline {
  /** Service name in the compose file. */
  readonly name: string;
  /** Member names, one for each container. Empty for a service with no replicas. */
  readonly members: readonly string[];
  /** Whether the service runs once and exits. Faults cannot target a job. */
  readonly isJob: boolean;
  /** TCP ports inside the container, the main one first. */
  readonly ports: readonly number[];
  /**
   * Where `ports` came from. 'image of another program': the image's EXPOSE, although the service runs another command than the
   * image's server. The image is inspected only at launch.
   */
  readonly portsFrom: 'scenario' | 'ports' | 'expose' | 'image' | 'image of another program' | undefined;
  /** The port inside the container for each port that the file publishes. */
  readonly published: Readonly<Record<string, number>>;
  readonly image: string | undefined;
  /** The services that this service depends on. */
  readonly needs: readonly string[];
  readonly settings: ServiceSettings;
}

const MAX_MEMBERS = 32;

export function outlineOf(
  { services = {} }: ComposeModel,
  settings: Readonly<Record<string, ServiceSettings>> = {},
): ServiceOutline[] {
  const awaited = Object.values(services).flatMap(({ depends_on: needs = {} }) =>
    Object.keys(needs).filter((name) => needs[name]?.condition === 'service_completed_successfully'),
  );
  return Object.entries(services).map(([name, service]) => {
    const own = (Object.hasOwn(settings, name) ? settings[name] : undefined) ?? {};
    return {
      name,
      members: memberNames(name, own.count ?? service.scale ?? service.deploy?.replicas ?? 1),
      isJob: own.job ?? awaited.includes(name),
      ...portsOf(service, own),
      published: Object.fromEntries(
        publishedTcp(service)
          .filter(isFixed)
          .map(({ published, target }) => [published, target]),
      ),
      image: service.image,
      needs: [...Object.keys(service.depends_on ?? {}), ...(service.links ?? []).map((link) => link.replace(/:.*/, ''))],
      settings: own,
    };
  });
}

/** Adds the application on the host, if the system has one, to the services of its file. */
export function withApp(outline: readonly ServiceOutline[], system: ValidComposeFile): ServiceOutline[] {
  if (system.app === undefined) return [...outline];
  const host = nameHostService(system.app, outline);
  const { [host]: settings = {} } = system[definition];
  const needs = outline.map(({ name }) => name);
  return [...outline, ...outlineOf({ services: { [host]: {} } }, { [host]: settings }).map((app) => ({ ...app, needs }))];
}

/** Services whose members run until the end. */
export function longRunning(outline: readonly ServiceOutline[]): ServiceOutline[] {
  return outline.filter(({ isJob, members }) => !isJob && members.length > 0);
}

/** Returns the service behind each published port. Another port than the main one follows its service, as in 'api:9090'. */
export function servicesByPublishedPort(outline: readonly ServiceOutline[]): Record<string, string> {
  return Object.fromEntries(
    longRunning(outline).flatMap(({ name, ports: [main], published }) =>
      Object.entries(published).map(([port, target]) => [port, target === main ? name : `${name}:${target}`]),
    ),
  );
}

/**
 * Returns the members that faults can target. A service with a reserved name such as 'all' or 'leader' gets '-service' appended.
 */
export function knownMembers(outline: readonly ServiceOutline[]): Member[] {
  return longRunning(outline).flatMap(({ name, members, settings }) => {
    const service = RESERVED.includes(name) && name !== 'client' && name !== 'links' ? `${name}-service` : name;
    return members.map((id) => ({ id, service, hasRoles: settings.role !== undefined }));
  });
}

/** Returns the mismatches between the scenario and the compose file. Each begins with the path of its option. */
export function outlineProblems(outline: readonly ServiceOutline[], system: ValidComposeFile): string[] {
  const all = outline.map(({ name }) => name);
  const appProblems = system.app === undefined ? [] : findAppProblems(all, system);
  if (appProblems.length > 0) return appProblems;
  const running = longRunning(outline).map(({ name }) => name);
  const stranger = (path: string, name: string, among: readonly string[]): string[] => {
    if (among.includes(name)) return [];
    if (!hasComposeFiles(system))
      return [`${path}: there is no service '${name}'. Without a compose file, the only service is '${APP}'`];
    if (system.without?.includes(name) === true)
      return [`${path}: '${name}' is left out by \`without\`. Name another service, or do not leave this one out`];
    if (all.includes(name)) return [`${path}: '${name}' is a one-off job, or has no replicas. Name a service that keeps running`];
    return [
      `${path}: the compose file has no service '${name}', or only in a profile that is not among \`profiles\`. It starts ${all.join(', ') || 'none'}${didYouMean(name, all)}`,
    ];
  };
  const members = outline.flatMap((service) => service.members);
  const twice = members.find((member, at) => members.indexOf(member) !== at);
  return [
    ...Object.keys(system[definition]).flatMap((name) => stranger(`services.${name}`, name, all)),
    ...(system.requestsTo === undefined ? [] : stranger('requestsTo', system.requestsTo, running)),
    ...(system.setup ?? []).flatMap(({ service }) => stranger('setup', service, running)),
    ...strangersIn(system.metrics, {}).flatMap((name) => stranger(`metrics.${name}`, name, running)),
    ...(running.length === 0
      ? ['file: the compose file starts no service that keeps running. Its services may need `profiles`']
      : []),
    ...(twice === undefined ? [] : [`file: two service instances would be called '${twice}': rename that service`]),
    ...outline
      .filter((service) => service.members.length > MAX_MEMBERS)
      .map(({ name }) => `services.${name}: it has more than ${MAX_MEMBERS} replicas: set a lower \`count\` for it`),
  ];
}

function findAppProblems(services: readonly string[], system: ValidComposeFile): string[] {
  const { count = 1, job = false, ports } = system[definition][APP] ?? {};
  return [
    services.indexOf(APP) !== services.lastIndexOf(APP) &&
      `app: the compose file has a service '${APP}' too. To replace it with the command, leave it out with \`without\``,
    services.length === 1 &&
      hasComposeFiles(system) &&
      'app: the compose file starts no service beside the application. Its services may need `profiles`',
    system.network === 'packets' &&
      "network: 'packets' acts only between containers, so it cannot be used with `app`. Use network: 'links', or remove the option",
    (count > 1 || job || ports !== undefined) &&
      `services.${APP}: an application on the host cannot have count, job, ports or metricsPort. Remove these options; the system's option metrics takes a list of URLs`,
  ].filter((problem) => problem !== false);
}

function memberNames(service: string, count: number): string[] {
  if (count === 1 && !RESERVED.includes(service)) return [service];
  return Array.from({ length: Math.min(count, MAX_MEMBERS + 1) }, (_, at) => `${service}-${at + 1}`);
}

function portsOf(service: ModelService, { port }: ServiceSettings): Pick<ServiceOutline, 'ports' | 'portsFrom'> {
  if (port !== undefined) return { ports: [port], portsFrom: 'scenario' };
  const published = publishedTcp(service).map(({ target }) => target);
  const ports = mainFirst([...published, ...exposedTcp(service.expose)]);
  const [main] = ports;
  return { ports, portsFrom: main === undefined ? undefined : published.includes(main) ? 'ports' : 'expose' };
}
