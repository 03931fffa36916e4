// Options for the services of a compose file, as scenarios write them.

import { z } from 'zod';
import { deferred } from '../../../../runtime/deferred.ts';
import type { Duration } from '../../../../runtime/duration.ts';
import { duration, integer, oneOf, options, text, trueOrFalse } from '../../../options/options.ts';
import { type MetricsPaths, metricsPaths } from '../../found/metrics-paths.ts';
import type { Member as KnownMember } from '../../running-system.ts';
import {
  type CommonService,
  commonOptions,
  definition,
  environment,
  type Member,
  type Readiness,
  serviceName,
} from '../../services/options.ts';
import { nameMetricsPort } from '../../services/metrics-port.ts';
import { type HostApp, hostAppSchema, type HostTests } from './app/options.ts';

/** The member that the functions of a compose file's service receive. */
export type ComposeMember = Omit<Member, 'address' | 'addresses'>;

/** Options of a service that add to the compose file, or override it for the run. */
export interface ComposeService extends Pick<CommonService<ComposeMember>, 'role' | 'metrics' | 'metricsPort'> {
  /** Port inside the container. Default: one of its `ports`, its `expose` or its image's EXPOSE. */
  readonly port?: number;
  /** Further ports inside the container that `ready`, `role` and `metricsPort` need, by name. */
  readonly ports?: Readonly<Record<string, number>>;
  /** Number of members, 1 to 32. Default: its `deploy.replicas` or `scale`, or else 1. */
  readonly count?: number;
  /** Environment variables that replace those of the file. `undefined` removes one. */
  readonly env?: Readonly<Record<string, string | number | undefined>>;
  /** When a member counts as started. Default: by its health check, or else by its ports. */
  readonly ready?: Readiness<ComposeMember>;
  /**
   * Time that a member has to become ready, or a job to end. Default: a minute more than its health
   * check may take, and for a job ten minutes or `--step-timeout`.
   */
  readonly readyWithin?: Duration;
  /**
   * Whether the service runs once and exits, as a migration does. The load waits for that, and no fault acts
   * on it. Default: true if a service waits for it with `service_completed_successfully`.
   */
  readonly job?: boolean;
}

/** A command that prepares a fresh system, such as a migration. */
export interface SetupCommand {
  /** The service in whose first container the command runs. For `app`, it runs on this machine before the application starts. */
  readonly service: string;
  /**
   * A command line for `sh`.
   * @remarks A command without shell syntax also works in an image that has no shell.
   */
  readonly command: string;
}

export interface ComposeFiles {
  readonly kind: 'compose-file';
  /**
   * A file or several, relative to the folder of the scenario file. With an empty list, only `app` runs, and Docker is not
   * needed. Default '.'.
   * @remarks In a folder, Compose finds its file itself, and also compose.override.yaml.
   */
  readonly file?: string | readonly string[];
  /** Options of services, or only the port inside the container. The file's other services run too. */
  readonly services?: Readonly<Record<string, number | ComposeService>>;
  /**
   * The service that gets requests that name only a path. Default: the last service that is given as only a port, or else the
   * service that looks like the system's entry point.
   */
  readonly requestsTo?: string;
  /**
   * The command that starts an application on this machine, such as 'npm start'. It becomes the service `app`, which gets the
   * requests, and whose calls to the published ports reach the run's own containers.
   */
  readonly app?: string | HostApp | HostTests;
  /** Profiles whose services run too. Default: those in COMPOSE_PROFILES. */
  readonly profiles?: readonly string[];
  /** Services that are not started. Other services do not wait for them. */
  readonly without?: readonly string[];
  /**
   * Commands that run one after another before the load, for migrations and seed data. Each must exit with code 0 within ten
   * minutes, or within `--step-timeout`.
   */
  readonly setup?: readonly SetupCommand[];
  /** Values for the variables in the compose file, besides those of the harness's environment. */
  readonly env?: Readonly<Record<string, string | number | undefined>>;
  /**
   * File with values for the compose file's variables, relative to the folder of the scenario file. Default: the project's .env.
   */
  readonly envFile?: string;
  /**
   * 'fixed': the ports that the file publishes keep their numbers, and the run is refused if one is in use. 'free': the run
   * publishes free ports instead, so it works beside your own project. Default 'fixed'.
   * @remarks With 'free', connections to the file's port numbers are redirected to the run's ports.
   */
  readonly ports?: 'fixed' | 'free';
  /**
   * 'blocked': once started, the services reach no server outside the run, also under the load. The run fails where it cannot
   * block them. Default 'reachable'.
   */
  readonly outsideServers?: 'reachable' | 'blocked';
  /**
   * How network faults are applied. 'packets': to all traffic between containers, by a privileged helper container.
   * 'links': to TCP connections to the members' names, without privileges. Default: packets, or links where packets are
   * not possible.
   * @remarks With 'links', calls are also read where a service seems to belong to a cluster.
   */
  readonly network?: 'packets' | 'links';
  /** Where to read Prometheus metrics. Default: nowhere, unless a threshold needs them. */
  readonly metrics?: MetricsPaths;
}

type ProjectOptions = Omit<ComposeFiles, 'kind' | 'file' | 'services'>;

/**
 * Starts the services of a compose file, and removes them and their volumes when the run ends.
 * @remarks You need `docker compose` or docker-compose, unless you run only a local application without a compose file:
 * `compose([], {}, { app: 'flask run' })`. To protect your development data, the services get separate volumes and networks, and
 * copies of any writable mounted folders.
 * @example
 * ```ts
 * import { compose } from '@windtunnel/harness/scenario';
 * const system = compose('compose.yaml', { api: { metrics: '/metrics' } }, { profiles: ['cache'] });
 * ```
 */
export function compose(
  file: ComposeFiles['file'] = '.',
  services: ComposeFiles['services'] = {},
  more: ProjectOptions = {},
): ComposeFiles {
  return { ...more, kind: 'compose-file', file, services };
}

const FILE = 'the path of a compose file, or a list of such paths';
const SERVICE = "a port such as 8080, or options such as { ready: { http: '/healthz' } }";

const port = () => integer(1, 65_535);

const service = deferred(() => {
  const { count, ready, role, metrics, metricsPort } = commonOptions<ComposeMember>();
  return options(
    {
      port: port().optional(),
      ports: z.record(serviceName(), port(), 'must be an object such as { peer: 7000 }').optional(),
      count: count.unwrap().optional(),
      env: environment.optional(),
      ready: ready.unwrap().optional(),
      readyWithin: duration({ zero: 'refused' }).optional(),
      job: trueOrFalse().optional(),
      role,
      metrics,
      metricsPort,
    },
    `${SERVICE}. Options of the whole system, such as profiles, are the third argument`,
  ).transform(nameMetricsPort);
});

export type ServiceSettings = z.output<typeof service>;

/** Turns a bare port into `{ port }`. With a zod union instead, errors would not say which option of a service is wrong. */
const portOrService = deferred(() => z.preprocess((input) => (typeof input === 'number' ? { port: input } : input), service));

const written = deferred(() =>
  options({
    kind: z.literal('compose-file'),
    file: z.union([text(FILE), z.array(text(FILE))], `must be ${FILE}`).default('.'),
    services: z.record(z.string(), portOrService, 'must be an object such as { api: 8080 }').default({}),
    requestsTo: text('the name of a service').optional(),
    app: hostAppSchema.optional(),
    profiles: z.array(text('the name of a profile'), "must be a list such as ['cache']").optional(),
    without: z.array(text('the name of a service'), "must be a list such as ['mail']").optional(),
    setup: z
      .array(
        options({ service: text('the name of a service'), command: text('a command line') }),
        "must be a list such as [{ service: 'api', command: 'npm run migrate' }]",
      )
      .optional(),
    env: environment.optional(),
    envFile: text('a path').optional(),
    ports: oneOf('fixed', 'free').optional(),
    outsideServers: oneOf('reachable', 'blocked').optional(),
    network: oneOf('packets', 'links').optional(),
    metrics: metricsPaths(),
  }),
);

export interface ValidComposeFile extends Omit<z.output<typeof written>, 'services'> {
  /** The ports that the scenario specifies, by service name. */
  readonly services: Readonly<Record<string, number>>;
  readonly [definition]: Readonly<Record<string, ServiceSettings>>;
  /**
   * Member and service names, once the file has been read. The rest of the file is not stored, because it may contain secrets.
   */
  readonly found?: { readonly members: readonly KnownMember[]; readonly services: readonly string[]; readonly shared?: string };
}

/** False for an application on the host that runs alone. */
export function hasComposeFiles({ file }: Pick<ValidComposeFile, 'file'>): boolean {
  return typeof file === 'string' || file.length > 0;
}

/** Refuses an empty list of files without an application, or with options that only Compose would read. */
function checkWithoutFiles(system: z.output<typeof written>, context: z.RefinementCtx): void {
  if (hasComposeFiles(system)) return;
  const refuse = (option: string, message: string): void => context.addIssue({ code: 'custom', path: [option], message });
  if (system.app === undefined) refuse('file', `must be ${FILE}. An empty list requires the option app`);
  for (const option of ['profiles', 'without'] as const)
    if (system[option] !== undefined) refuse(option, 'requires a compose file');
  for (const option of ['env', 'envFile'] as const)
    if (system[option] !== undefined)
      refuse(option, "requires a compose file. Give the application's variables in the second argument: { app: { env } }");
}

export const composeFileSchema = deferred(() =>
  written.superRefine(checkWithoutFiles).transform(({ services, ...same }): ValidComposeFile => ({
    ...same,
    services: Object.fromEntries(
      Object.entries(services).flatMap(([name, settings]) => (settings.port === undefined ? [] : [[name, settings.port]])),
    ),
    [definition]: services,
  })),
);
