// Options for systems of programs, as scenarios write them.

import { z } from 'zod';
import { aFunction, integer, options, text } from '../../options/options.ts';
import {
  COMMAND,
  command,
  type CommonService,
  commonOptions,
  forMember,
  type ForMember,
  type Member,
  serviceName,
  servicesSchema,
  type ValidService,
} from '../services/options.ts';

/** A process on this machine. Its environment contains its port as PORT. */
export interface ProcessMember extends Member {
  /** Path of a folder of its own, empty at first. It survives a crash. */
  readonly data: string;
}

export interface Service extends CommonService<ProcessMember> {
  /** The program and its arguments, without a shell. It must stay in the foreground. */
  readonly command: ForMember<readonly string[], ProcessMember>;
  /**
   * Runs before the first start, and again after the data was deleted, to create a database or
   * write a configuration. May return a program to run, with its arguments.
   */
  readonly prepare?: (member: ProcessMember) => readonly string[] | void | Promise<readonly string[] | void>;
  /** Working directory, relative to the folder of the scenario file. Default: that folder. */
  readonly cwd?: ForMember<string, ProcessMember>;
  /** User to run as, since PostgreSQL for one refuses root. Ignored unless the harness is root. */
  readonly user?: string;
  /** Port of a program that has a fixed one, in services with one member. Default: a free port. */
  readonly port?: number;
  /** Names of further ports that each member needs. */
  readonly ports?: readonly string[];
}

export interface Processes {
  readonly kind: 'processes';
  /** The programs, by the names of their services. */
  readonly services: Readonly<Record<string, Service>>;
}

/**
 * Programs on this machine. The run starts them in dependency order, and
 * stops them at its end. Requests by path go to the last service.
 * @example
 * ```ts
 * import { processes } from '@windtunnel/harness/scenario';
 * const system = processes({ api: { count: 2, command: ['node', 'server.js'] } });
 * ```
 */
export function processes(services: Readonly<Record<string, Service>>): Processes {
  return { kind: 'processes', services };
}

const service = options(
  {
    ...commonOptions<ProcessMember>(),
    command: forMember<typeof command, ProcessMember>(command, COMMAND),
    prepare: aFunction<NonNullable<Service['prepare']>>().optional(),
    cwd: forMember<z.ZodString, ProcessMember>(z.string(), 'must be a path').optional(),
    user: text('the name of a user').optional(),
    port: integer(1, 65_535).optional(),
    ports: z.array(serviceName(), "must be a list of names such as ['peer']").default([]),
  },
  "a service such as { command: ['node', 'server.js'] }",
).superRefine(({ port, count }, context) => {
  if (port !== undefined && count > 1)
    context.addIssue({ code: 'custom', path: ['port'], message: `${count} members cannot share the port ${port}: leave it out` });
});

export type ServiceDefinition = z.output<typeof service>;

export interface ValidProcesses {
  readonly kind: 'processes';
  /** At least one. */
  readonly services: readonly ValidService<ServiceDefinition>[];
}

export const processesSchema = servicesSchema('processes', service);
