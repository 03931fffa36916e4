// Options for systems of programs, as scenarios write them.

import { z } from 'zod';
import { deferred } from '../../../../runtime/deferred.ts';
import { aFunction, integer, oneOf, options, text } from '../../../options/options.ts';
import {
  COMMAND,
  command,
  type CommonService,
  commonOptions,
  definition,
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
import { MAX_MEMBERS } from '../../network/addresses.ts';

/** One instance of a service that runs as a local process. The environment variable PORT tells the process where to listen. */
export interface ProcessMember extends Member {
  /** Path of the member's data folder, empty at first. It survives a crash. */
  readonly data: string;
  /** IP address to listen on: 127.0.0.1, or its own on a private network. */
  readonly host: string;
}

/** A function of the scenario. It may return a program to run as the member, with its arguments. */
type Step = (member: ProcessMember) => readonly string[] | void | Promise<readonly string[] | void>;

export interface Service extends CommonService<ProcessMember>, SupervisedService {
  /** The program and its arguments, without a shell. It must stay in the foreground. */
  readonly command: ForMember<readonly string[], ProcessMember>;
  /**
   * Runs before the first start, and again after the data was deleted, to create a database or
   * write a configuration. May return a program to run, with its arguments.
   */
  readonly prepare?: Step;
  /**
   * Runs once for the service's first member, when all services have started and before the load, to form a cluster.
   * May return a program to run.
   * @remarks Its time limit is `readyWithin`.
   */
  readonly setup?: Step;
  /** How many of the `count` members, the last ones, start only with the fault `join`. Default 0. */
  readonly spare?: number;
  /** Like `setup`, for a member that the fault `join` has started, when it is ready. */
  readonly join?: Step;
  /** Like `setup`, for a member that the fault `leave` is about to stop. */
  readonly leave?: Step;
  /** Working directory, relative to the folder of the scenario file. Default: that folder. */
  readonly cwd?: ForMember<string, ProcessMember>;
  /**
   * User to run as, for programs such as PostgreSQL that refuse to run as root.
   * @remarks Ignored unless the harness is root.
   */
  readonly user?: string;
  /**
   * Port of a program that always listens on the same port. Default: a free port.
   * @remarks Several members can use the same port only on a private network.
   */
  readonly port?: number;
  /** Further ports that each member needs: names of free ones, or fixed ones as `{ peer: 2380 }`. */
  readonly ports?: readonly string[] | Readonly<Record<string, number>>;
}

export interface ProcessesSettings {
  /**
   * 'links': members listen on 127.0.0.1, and reach each other through proxies. 'private': each has an address of its own and its
   * name as host name, and faults act on packets. Default 'links'.
   * @remarks A private network needs Linux, and its members cannot reach outside servers.
   */
  readonly network?: 'links' | 'private';
  /**
   * What survives a power failure without an fsync, if a fault needs simulated disks. 'ext4': the creation, renaming and
   * removal of files, and what a member wrote before it was ready. 'strict': neither. Default 'ext4'.
   */
  readonly diskModel?: 'ext4' | 'strict';
}

export interface Processes extends ProcessesSettings {
  readonly kind: 'processes';
  /** The programs, by the names of their services. */
  readonly services: Readonly<Record<string, Service>>;
}

/**
 * Runs your services as processes on this machine. Windtunnel starts them in dependency order, and stops them when the run ends.
 * @remarks A request whose URL is only a path, such as '/items', goes to the last service in `services`.
 * @example
 * ```ts
 * import { processes } from '@windtunnel/harness/scenario';
 * const system = processes({ api: { count: 2, command: ['node', 'server.js'] } });
 * ```
 */
export function processes(services: Readonly<Record<string, Service>>, settings: ProcessesSettings = {}): Processes {
  return { ...settings, kind: 'processes', services };
}

const PORTS = "must be a list of names such as ['peer'], or ports from 1 to 65535 such as { peer: 2380 }";

const service = deferred(() =>
  options(
    {
      ...commonOptions<ProcessMember>(),
      command: forMember<typeof command, ProcessMember>(command, COMMAND),
      prepare: aFunction<Step>().optional(),
      setup: aFunction<Step>().optional(),
      restart: oneOf(...RESTART_POLICIES).default('no'),
      spare: integer(0, 31).default(0),
      join: aFunction<Step>().optional(),
      leave: aFunction<Step>().optional(),
      cwd: forMember<z.ZodString, ProcessMember>(z.string(), 'must be a path').optional(),
      user: text('the name of a user').optional(),
      port: integer(1, 65_535).optional(),
      ports: z.union([z.array(serviceName()), z.record(serviceName(), integer(1, 65_535))], PORTS).default([]),
    },
    "a service such as { command: ['node', 'server.js'] }",
  )
    .superRefine(({ spare, count }, context) => {
      if (spare >= count)
        context.addIssue({
          code: 'custom',
          path: ['spare'],
          message: `must be less than count (${count}), which includes the spare instances`,
        });
    })
    .transform(nameMetricsPort),
);

export type ServiceDefinition = z.output<typeof service>;

export interface ValidProcesses {
  readonly kind: 'processes';
  /** The kind of network between the members. Undefined means 'links'. */
  readonly network?: 'links' | 'private' | undefined;
  readonly diskModel?: ProcessesSettings['diskModel'] | undefined;
  /** The services. There is at least one. */
  readonly services: readonly ValidService<ServiceDefinition>[];
}

export const processesSchema = deferred(() =>
  servicesSchema('processes', service, {
    network: oneOf('links', 'private').optional(),
    diskModel: oneOf('ext4', 'strict').optional(),
  }).superRefine((system, context) => {
    for (const problem of problemsOfPorts(system)) context.addIssue({ code: 'custom', ...problem });
    const count = system.services.flatMap(({ members }) => members).length;
    if (system.network === 'private' && count > MAX_MEMBERS)
      context.addIssue({ code: 'custom', path: ['network'], message: `can have at most ${MAX_MEMBERS} instances, not ${count}` });
  }),
);

function problemsOfPorts({ services, network }: ValidProcesses): { path: string[]; message: string }[] {
  return services.flatMap(({ name, [definition]: { port, ports, count } }) => {
    const fixed = [
      ...(port === undefined ? [] : [{ option: ['port'], number: port }]),
      ...Object.entries(Array.isArray(ports) ? {} : ports).map(([each, number]) => ({ option: ['ports', each], number })),
    ];
    return fixed.flatMap(({ option, number }, at) => {
      const path = ['services', name, ...option];
      if (fixed.findIndex((other) => other.number === number) < at)
        return [{ path, message: `the port ${number} is given twice: give each port of the service a different number` }];
      if (count === 1 || network === 'private') return [];
      const advice = "leave it out, or give each an address with processes({ ... }, { network: 'private' })";
      return [{ path, message: `${count} instances cannot share the port ${number}: ${advice}` }];
    });
  });
}
