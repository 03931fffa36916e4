// Chooses the services that get links only so that their calls can be read. Behind a link, a name has another IP address, and so
// has each caller. The peers of a cluster advertise and check such addresses, so they keep their direct connections.

import type { LinkGap } from '../../../links/call-report.ts';
import { findClusterSetting } from './cluster-settings.ts';
import { isStorePort } from '../../store-ports.ts';
import type { ComposeModel } from './model.ts';
import { longRunning, type ServiceOutline } from './outline.ts';
import type { ProjectSettings } from './seal/settings.ts';

export interface ObservedServices {
  /** For each member, the members that it reaches through links. */
  readonly targets: ReadonlyMap<string, readonly string[]>;
  /** Says which services are left out, and why. */
  readonly notes: readonly string[];
  readonly gaps: readonly LinkGap[];
}

/** Spans that are sent to a collector are no calls of a request. */
const COLLECTOR_PORTS = new Set([4317, 4318, 9411, 14_268]);
/** These servers tell their clients where to connect, even if there is only one of them. */
const ADVERTISING_IMAGE = /(?:^|[/-])(?:kafka|redpanda|cassandra|scylla|\w*ftpd?)(?:$|[:@])/;
/** The same for DNS, Oracle, Neo4j, Cassandra, Kafka and Redis Sentinel. */
const ADVERTISING_PORTS = new Set([53, 1521, 7687, 9042, 9092, 29_092, 26_379]);
export const STORE_IMAGE =
  /(?:^|\/)(?:redis|valkey|postgres(?:ql)?|mysql|mariadb|mongo(?:db)?|rabbitmq|nats|memcached|zookeeper)(?:$|[:@])/;
const CLUSTER_IMAGE = /(?:redis|valkey)-(?:cluster|sentinel)|(?:^|\/)(?:consul|hazelcast|spark|flink|hadoop)(?:$|[:@])/;
const OVERRULE = "If that is wrong, give compose() the option network: 'links'";

/** @param network the option of the system. 'links' overrules what images, ports and settings suggest */
export function chooseObservedServices(
  model: ComposeModel,
  outline: readonly ServiceOutline[],
  settings: ProjectSettings,
  front: string | undefined,
  network?: 'packets' | 'links',
): ObservedServices {
  const services = longRunning(outline);
  // Other files are left out, because services often share a folder with the files of all of them.
  const configures = ({ name }: ServiceOutline, pattern: RegExp): boolean =>
    (settings.get(name) ?? []).some((each) => each.kind !== 'file' && pattern.test(`${each.name}=${each.text}`));
  const findObstacle = (service: ServiceOutline): string | undefined => {
    const { name, members } = service;
    const own = model.services?.[members[0] ?? name];
    if (own?.network_mode !== undefined) return 'has a network_mode';
    if (Object.values(own?.networks ?? {}).some((each) => each?.ipv4_address !== undefined)) return 'has a fixed IP address';
    return network === 'links' ? undefined : guessObstacle(service);
  };
  const guessObstacle = ({ name, image = '', ports }: ServiceOutline): string | undefined => {
    if (ADVERTISING_IMAGE.test(image)) return 'tells its clients where to connect, to judge by its image';
    if (ADVERTISING_PORTS.has(ports[0] ?? 0)) return 'tells its clients where to connect, to judge by its port';
    if (CLUSTER_IMAGE.test(image)) return 'belongs to a cluster, to judge by its image';
    const [setting] = (settings.get(name) ?? []).flatMap((each) => findClusterSetting(each, [...settings.keys()]) ?? []);
    return setting && `belongs to a cluster, to judge by its setting ${setting}`;
  };
  const arePeers = (a: ServiceOutline, b: ServiceOutline): boolean =>
    network !== 'links' &&
    withoutNumber(a.name) === withoutNumber(b.name) &&
    configures(a, hostPattern(b.name)) &&
    (configures(b, hostPattern(a.name)) || configures(b, hostPattern(b.name)));
  const mayCallFront = (caller: ServiceOutline, name: string): boolean =>
    caller.needs.includes(name) || configures(caller, hostPattern(name));

  const candidates = services.filter(({ ports }) => !ports.some((port) => COLLECTOR_PORTS.has(port)));
  const obstacles = new Map(candidates.map((service) => [service, findObstacle(service)]));
  const linkable = candidates.filter((service) => obstacles.get(service) === undefined);
  // A store calls only its peers, as a replica does. Its primary would take the link's address for that of the replica.
  const callers = linkable.filter((service) => !isStore(service) && !STORE_IMAGE.test(service.image ?? ''));
  const targets = callers.flatMap((caller) => {
    const called = linkable.filter(
      (to) => to !== caller && !arePeers(caller, to) && (to.name !== front || mayCallFront(caller, front)),
    );
    return called.length === 0 ? [] : caller.members.map((member) => [member, called.flatMap(({ members }) => members)] as const);
  });
  const gaps = [...obstacles].flatMap(([{ name }, obstacle]) =>
    obstacle === undefined || services.length === 1 ? [] : [{ service: name, reason: `${name} ${obstacle}` }],
  );
  const reasons = gaps.map(({ reason }) => reason);
  const isGuessed = [...obstacles].some(([service, obstacle]) => obstacle !== undefined && obstacle === guessObstacle(service));
  const note = `the calls to and from some services were not read: ${reasons.join('; ')}${isGuessed ? `. ${OVERRULE}` : ''}`;
  const peers = callers.filter((one) => linkable.some((other) => one !== other && arePeers(one, other))).map(({ name }) => name);
  const ofPeers = `the calls among ${peers.join(', ')} were not read: their names and settings suggest one cluster. ${OVERRULE}`;
  return {
    targets: new Map(targets),
    gaps,
    notes: [...(gaps.length > 0 ? [note] : []), ...(peers.length > 1 ? [ofPeers] : [])],
  };
}

/** Some images of applications expose SSH too. */
function isStore({ ports: [main = 0] }: ServiceOutline): boolean {
  return main !== 22 && isStorePort(main);
}

function withoutNumber(name: string): string {
  return name.replace(/[-_]?\d+$|[-_][a-z]$/, '');
}

/** Matches a service's name as a host, but not as the name of a user, a database or a file. */
function hostPattern(name: string): RegExp {
  const host = name.replaceAll('.', String.raw`\.`);
  return new RegExp(
    String.raw`(?<![\w.-])${host}:\d|(?://|@|(?:host|addr|peer|join|node)\w*[= ](?:\S{0,200},)?)${host}(?![\w.:@-])`,
    'i',
  );
}
