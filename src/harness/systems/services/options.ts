// Options that all services share, as programs or containers.

import { z } from 'zod';
import type { Duration } from '../../../runtime/duration.ts';
import { aFunction, duration, integer, matching, oneOf, options, text } from '../../options/options.ts';

/**
 * Describes one instance of a service.
 * @remarks Windtunnel passes this object to the service's callbacks, such as `env`.
 */
export interface Member {
  /** 'postgres' if its service has one member; 'api-1', 'api-2' if it has several. */
  readonly name: string;
  /** 0 for the first member of its service. */
  readonly index: number;
  /** Port to listen on: at 127.0.0.1, at its own address, or inside the container. */
  readonly port: number;
  /** Further ports, by name. */
  readonly ports: Readonly<Record<string, number>>;
  /** Direct host:port for `ready` and `role`. It bypasses the links, so no fault interferes. */
  readonly endpoint: string;
  /** Direct host:port of the member's further ports, by name. */
  readonly endpoints: Readonly<Record<string, string>>;
  /**
   * host:port at which this member reaches another one: a link (proxy) that faults can block, or the other member's own address
   * if faults act on packets.
   * @param to a member ('redis-2'), or a service that has one member ('postgres')
   * @param port name of a further port
   */
  readonly address: (to: string, port?: string) => string;
  /** Addresses of all other members of a service, except spare ones and those that have left. */
  readonly addresses: (service: string, port?: string) => readonly string[];
  /**
   * Registers a cleanup function, to close a client that `ready` or `role` keeps open.
   * @remarks The function is called once, when the run stops the system, and has 5 s to finish. If it fails, the run prints a
   * warning.
   */
  readonly onStop: (cleanUp: () => unknown) => void;
}

/** A value, or a function that is called for each member at every start. */
export type ForMember<T, M = Member> = T | ((member: M) => T);

export type Readiness<M = Member> =
  | 'tcp'
  | 'started'
  | {
      /** Path to poll with GET requests. */
      readonly http: string;
      /** Expected status of the response. Default: 200 to 299. */
      readonly status?: number;
    }
  | {
      /** A line that the member prints must contain or match this. */
      readonly output: string | RegExp;
    }
  | ((member: M) => unknown);

export interface CommonService<M = Member> {
  /** Number of members, 1 to 32. Default 1. */
  readonly count?: number;
  /** Environment variables, besides those of the harness. */
  readonly env?: ForMember<Readonly<Record<string, string | number | undefined>>, M>;
  /** Services that must be ready first, besides those whose addresses `command` or `env` use. */
  readonly after?: readonly string[];
  /**
   * When a member counts as started. 'tcp': it accepts connections on its port. 'started': it runs.
   * A function is called until it neither throws nor returns false. Default 'tcp'.
   */
  readonly ready?: Readiness<M>;
  /** Time that a member has to become ready. Default '30s'. */
  readonly readyWithin?: Duration;
  /** How to ask a member to end, and when to kill it. */
  readonly stop?: {
    /** Signal that asks it to end. Default 'SIGTERM'. */
    readonly signal?: 'SIGTERM' | 'SIGINT' | 'SIGQUIT';
    /** Time from that signal until it is killed. Default '10s'. */
    readonly grace?: Duration;
  };
  /**
   * A member's role, for leader faults.
   * @remarks Polled several times a second; errors are ignored.
   */
  readonly role?: (member: M) => Promise<'leader' | 'follower' | undefined>;
  /** Path of Prometheus metrics for the result, such as '/metrics'. */
  readonly metrics?: string;
  /**
   * Port of `metrics`, as a number or a name from `ports`. Default: the further port that is called 'metrics', or else the main
   * port.
   * @remarks With this option, `metrics` defaults to '/metrics'.
   */
  readonly metricsPort?: number | string;
}

export const RESTART_POLICIES = ['no', 'on-failure', 'always'] as const;
export type RestartPolicy = (typeof RESTART_POLICIES)[number];

export interface SupervisedService {
  /**
   * Whether a member that ends by itself is started again, as its supervisor would do. 'on-failure': unless its exit code is 0.
   * An exit after the member was ready still fails the run. Default 'no'.
   * @remarks An exit before the member is ready then counts as a part of its start.
   */
  readonly restart?: RestartPolicy;
}

const NAME = /^[a-z]([a-z0-9-]*[a-z0-9])?$/;
export const serviceName = () => matching(NAME, "a name of lower case letters, digits and '-', such as 'api'");
const path = () => matching(/^\//, "a path such as '/healthz'");

/** Returns a schema that accepts a value or a function. The function's result is validated later, when it is called. */
export function forMember<T extends z.ZodType, M = Member>(value: T, message: string) {
  return z.custom<ForMember<z.output<T>, M>>(
    (input) => typeof input === 'function' || value.safeParse(input).success,
    `${message}, or a function that returns it`,
  );
}

export const COMMAND = "must be a program with its arguments, such as ['node', 'server.js']";
const ENVIRONMENT = "must be environment variables such as { LOG: 'info' }";
export const command = z.array(z.string(COMMAND), COMMAND).min(1, COMMAND);
export const environment = z.record(z.string(), z.union([z.string(), z.number(), z.undefined()], ENVIRONMENT), ENVIRONMENT);

const READINESS = "'tcp', 'started', { http: '/healthz' }, { output: 'ready' } or a function";

/** Returns the schemas of the options that all services have. `M` is the member type that the service's functions receive. */
export function commonOptions<M>() {
  return {
    count: integer(1, 32).default(1),
    env: forMember<typeof environment, M>(environment, ENVIRONMENT).optional(),
    after: z.array(text('the name of a service'), 'must be a list of services').default([]),
    ready: z
      .union(
        [
          z.enum(['tcp', 'started']),
          options({ http: path(), status: integer(100, 599).optional() }),
          options({ output: z.union([z.string().min(1), z.instanceof(RegExp)]) }),
          aFunction<(member: M) => unknown>(),
        ],
        `must be ${READINESS}`,
      )
      .default('tcp'),
    readyWithin: duration({ zero: 'refused' }).default(30_000),
    stop: options({
      signal: oneOf('SIGTERM', 'SIGINT', 'SIGQUIT').default('SIGTERM'),
      grace: duration({ zero: 'allowed' }).default(10_000),
    }).prefault({}),
    role: aFunction<NonNullable<CommonService<M>['role']>>().optional(),
    metrics: path().optional(),
    metricsPort: z
      .union([integer(1, 65_535), serviceName()], 'must be a port from 1 to 65535, or a name from `ports`')
      .optional(),
  };
}

export type CommonDefinition<M = Member> = z.output<z.ZodObject<ReturnType<typeof commonOptions<M>>>>;

/**
 * Symbol key of a service's full definition, which may contain functions. Functions cannot be sent to generators or written to
 * run.json. Both skip properties whose key is a symbol.
 */
export const definition: unique symbol = Symbol('definition');

/** A validated service: serializable data, and the full definition under a symbol key. */
export interface ValidService<Definition> {
  readonly name: string;
  readonly members: readonly string[];
  /** Whether the service has `role`. */
  readonly hasRoles: boolean;
  readonly metrics?: string | undefined;
  /** Name of the further port that has the metrics. */
  readonly metricsPort?: number | string | undefined;
  readonly [definition]: Definition;
}

function validService<Definition extends Pick<CommonDefinition<never>, 'count' | 'role' | 'metrics' | 'metricsPort'>>(
  each: string,
  one: Definition,
): ValidService<Definition> {
  const members = one.count === 1 ? [each] : Array.from({ length: one.count }, (_, at) => `${each}-${at + 1}`);
  const { role, metrics, metricsPort } = one;
  return {
    name: each,
    members,
    hasRoles: role !== undefined,
    metrics,
    ...(metricsPort !== undefined && { metricsPort }),
    [definition]: one,
  };
}

/** Returns the schema of a system that consists of named services. @param settings options of the whole system */
export function servicesSchema<
  const Kind extends string,
  Service extends z.ZodType<CommonDefinition<never>>,
  // oxlint-disable-next-line typescript/no-empty-object-type -- no settings
  Settings extends z.ZodRawShape = {},
>(kind: Kind, service: Service, settings?: Settings) {
  type Valid = z.output<z.ZodObject<Settings>> & {
    readonly kind: Kind;
    readonly services: readonly ValidService<z.output<Service>>[];
  };
  return options({
    ...(settings as object | undefined),
    kind: z.literal(kind),
    services: z.record(serviceName(), service, "must be an object with a name for each service, such as 'api'"),
  }).transform(({ services, ...given }, context): Valid => {
    const all = Object.entries(services as Readonly<Record<string, z.output<Service>>>);
    for (const problem of problemsBetween(all)) context.issues.push({ code: 'custom', input: undefined, ...problem });
    return { ...given, services: all.map(([each, one]) => validService(each, one)) } as unknown as Valid;
  });
}

/** Names that no member may have, because fault targets and links use them. */
export const RESERVED: readonly string[] = [
  'client',
  'links',
  'load',
  'leader',
  'follower',
  'random',
  'all',
  'majority',
  'minority',
];

interface Problem {
  readonly path: string[];
  readonly message: string;
}

function problemsBetween(all: readonly (readonly [string, CommonDefinition<never>])[]): Problem[] {
  const names = all.map(([each]) => each);
  if (names.length === 0) return [{ path: ['services'], message: 'there must be at least one service' }];
  const members = all.flatMap(([each, one]) => validService(each, one).members);
  const twice = members.find((member, at) => members.indexOf(member) !== at);
  return [
    ...(twice === undefined
      ? []
      : [{ path: ['services'], message: `two service instances would be called '${twice}': rename one of the services` }]),
    ...members
      .filter((member) => RESERVED.includes(member))
      .map((member) => ({ path: ['services', member], message: 'the name is reserved for faults: choose another one' })),
    ...all.flatMap(([each, { after }]) =>
      after
        .filter((other) => !names.includes(other) || other === each)
        .map((other) => ({
          path: ['services', each, 'after'],
          message: `there is no other service '${other}': name another service of this system, or remove the entry`,
        })),
    ),
  ];
}
