// Options for systems of containers, as scenarios write them.

import { z } from 'zod';
import { deferred } from '../../../../runtime/deferred.ts';
import { aFunction, integer, oneOf, options, text } from '../../../options/options.ts';
import {
  COMMAND,
  command,
  type CommonService,
  commonOptions,
  forMember,
  type ForMember,
  type Member,
  RESTART_POLICIES,
  serviceName,
  servicesSchema,
  type SupervisedService,
  type ValidService,
} from '../../services/options.ts';
import { nameMetricsPort } from '../../services/metrics-port.ts';

/**
 * The methods that Windtunnel calls on a Testcontainers container.
 * @remarks Ready-made modules such as PostgreSqlContainer have these methods too.
 */
export interface TestContainer {
  start(): Promise<unknown>;
  withEnvironment(environment: Record<string, string>): unknown;
}

export interface ContainerService extends CommonService, SupervisedService {
  /** Name of the image. It is pulled if it is missing. */
  readonly image?: string;
  /**
   * Replaces `image`: `() => new PostgreSqlContainer('postgres:18')`.
   * @remarks The harness sets the name, the network and the published ports.
   */
  readonly container?: (member: Member) => TestContainer;
  /** Arguments for the image's entry point. Default: those of the image. */
  readonly command?: ForMember<readonly string[]>;
  /** Port on which the service listens inside its container. */
  readonly port?: number;
  /** Additional ports that other services or the load connect to, by name. */
  readonly ports?: Readonly<Record<string, number>>;
}

export interface ContainerSettings {
  /**
   * How network faults are applied. 'packets': to all traffic between containers, by a privileged helper container. 'links': only
   * to connections to `address()`, by proxies. Default: packets, or links where packets are not possible.
   */
  readonly network?: 'packets' | 'links';
}

export interface Containers extends ContainerSettings {
  readonly kind: 'containers';
  /** The containers, by the names of their services. */
  readonly services: Readonly<Record<string, ContainerService>>;
}

/**
 * Runs your services as containers on a separate network, which requires a Docker engine. They start in dependency order, and are
 * removed with their volumes when the run ends.
 * @remarks A request whose URL is only a path, such as '/items', goes to the last service in `services`.
 * @example
 * ```ts
 * import { containers } from '@windtunnel/harness/scenario';
 * const system = containers({ cache: { image: 'redis:8', port: 6379 } });
 * ```
 */
export function containers(services: Readonly<Record<string, ContainerService>>, settings: ContainerSettings = {}): Containers {
  return { ...settings, kind: 'containers', services };
}

const port = () => integer(1, 65_535);

const service = deferred(() =>
  options(
    {
      ...commonOptions<Member>(),
      image: text('the name of an image').optional(),
      container: aFunction<NonNullable<ContainerService['container']>>().optional(),
      command: forMember(command, COMMAND).optional(),
      restart: oneOf(...RESTART_POLICIES).default('no'),
      port: port().optional(),
      ports: z.record(serviceName(), port(), 'must be an object such as { peer: 7000 }').default({}),
    },
    "a service such as { image: 'redis:8', port: 6379 }",
  )
    .superRefine(({ image, container, port: main, ready }, context) => {
      const refuse = (message: string) => context.addIssue({ code: 'custom', message });
      if ((image === undefined) === (container === undefined))
        refuse("needs either an image or a container, such as { image: 'redis:8' }");
      if (main === undefined && (ready === 'tcp' || (typeof ready === 'object' && 'http' in ready)))
        refuse("needs the port that it listens on, such as { port: 6379 }; if it listens on no port, set ready: 'started'");
    })
    .transform(nameMetricsPort),
);

export type ContainerServiceDefinition = z.output<typeof service>;

export interface ValidContainers {
  readonly kind: 'containers';
  readonly network?: 'packets' | 'links' | undefined;
  /** The services. There is at least one. */
  readonly services: readonly ValidService<ContainerServiceDefinition>[];
}

export const containersSchema = deferred(() =>
  servicesSchema('containers', service, { network: oneOf('packets', 'links').optional() }),
);
