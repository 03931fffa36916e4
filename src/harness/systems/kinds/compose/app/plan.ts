// Decides where each port of an application on the host leads.

import { resolve } from 'node:path';
import { known } from '../../../../../runtime/assert.ts';
import { realPath } from '../../../../../runtime/real-path.ts';
import { GATED_CHECKOUT, pathForTree } from '../../../../../runtime/tree-path.ts';
import type { EnginePlace } from '../../../docker/engine-place.ts';
import { LaunchError } from '../../../running-system.ts';
import { findProjectRoot } from '../../../sandbox/files/project-folders.ts';
import type { ComposeModel } from '../model.ts';
import { longRunning, type ServiceOutline } from '../outline.ts';
import { publish } from '../publishing.ts';
import type { SealPlan } from '../seal/plan.ts';
import { hasPrivateNetwork } from './app-seal.ts';
import { APP, findMainCommand, type ValidHostApp } from './options.ts';

/** An address that the application connects to, and the host:port of the member behind it. */
export interface AppRoute {
  readonly host: string;
  readonly port: number;
  readonly to: string;
  readonly upstream: string;
}

export interface TestsPlan {
  readonly command: string;
  readonly timeoutMs: number;
  /** Whether the run starts the application before the tests. */
  readonly startsApp: boolean;
  /** The published port of the container that gets the requests, if one does. */
  readonly frontPort: number | undefined;
}

const TESTS_TIMEOUT_MS = 300_000;

export interface AppPlan {
  readonly tests?: TestsPlan | undefined;
  /** The command of the application, or else that of the tests. */
  readonly command: string;
  readonly folder: string;
  /** The real path of the project that has `folder`. */
  readonly root: string;
  readonly files: ValidHostApp['files'];
  readonly outline: ServiceOutline;
  readonly isPrivate: boolean;
  /** Whether the user has chosen this machine's network. */
  readonly sharesNetwork: boolean;
  /** Whether the system has no compose file. */
  readonly isAlone: boolean;
  /** The port of this machine's loopback at which the harness reaches the application. */
  readonly entrance: number;
  readonly routes: readonly AppRoute[];
  /** The settings of the containers. */
  readonly settings: SealPlan['settings'];
}

/** The compose project beside the application. */
interface AppContainers {
  readonly model: ComposeModel;
  /** The folder of the compose file. */
  readonly directory: string;
  readonly sealPlan: SealPlan;
  readonly place: EnginePlace;
  /** Whether calls must be read, or faults act on them. */
  readonly needsLinks: boolean;
  /** The service that gets the requests. */
  readonly front?: string | undefined;
}

export interface AppSurroundings {
  readonly folder: string;
  /** All services, with the application last. */
  readonly outline: readonly ServiceOutline[];
  /** Absent without a compose file. */
  readonly containers?: AppContainers;
  /** URL of the run's receiver of spans. */
  readonly receiver: string | undefined;
}

/** Publishes the ports that the application needs in the compose model, and takes them from `freePorts`. @throws LaunchError */
export function planApp(app: ValidHostApp, freePorts: number[], around: AppSurroundings): AppPlan {
  const { containers, receiver } = around;
  const isPrivate = hasPrivateNetwork(app);
  const services = new Map(longRunning(around.outline).map((service) => [service.name, service]));
  const outline = known(around.outline.at(-1), 'the outline has the application');
  const routes = containers ? planRoutes(containers, services, freePorts, isPrivate) : new Map<string, AppRoute>();
  if (isPrivate && receiver !== undefined) {
    const { host: upstream, hostname: host, port } = new URL(receiver);
    // Links neither read nor disturb a member's connections to itself.
    routes.set(upstream, { host, port: Number(port), to: APP, upstream });
  }
  const named = resolve(around.folder, app.cwd);
  const folder = realPath(pathForTree(around.folder, process.env[GATED_CHECKOUT], named) ?? named);
  return {
    command: findMainCommand(app),
    ...(app.tests !== undefined && {
      tests: planTests(app.tests, app, services.get(containers?.front ?? ''), [...routes.values()]),
    }),
    folder,
    root: findProjectRoot(folder, [around.folder, containers?.directory ?? folder]),
    files: app.files,
    outline,
    isPrivate,
    sharesNetwork: app.network === 'shared',
    isAlone: containers === undefined,
    entrance: known(isPrivate || app.command === undefined ? freePorts.pop() : outline.ports[0], 'the application has a port'),
    routes: [...routes.values()],
    settings: containers?.sealPlan.settings ?? new Map(),
  };
}

function planTests(
  command: string,
  app: ValidHostApp,
  front: ServiceOutline | undefined,
  routes: readonly AppRoute[],
): TestsPlan {
  const ports = routes.filter(({ to }) => to === front?.members[0]).map(({ port }) => port);
  const frontPort = ports.find((port) => front?.published[port] === front?.ports[0]) ?? ports[0];
  return { command, timeoutMs: app.testsTimeout ?? TESTS_TIMEOUT_MS, startsApp: app.command !== undefined, frontPort };
}

/** Returns the routes to the published ports, by the address that the application connects to. @throws LaunchError */
function planRoutes(
  { model, sealPlan, place, needsLinks }: AppContainers,
  services: ReadonlyMap<string, ServiceOutline>,
  freePorts: number[],
  isPrivate: boolean,
): Map<string, AppRoute> {
  const routes = new Map<string, AppRoute>();
  for (const published of [...sealPlan.kept, ...sealPlan.moved]) {
    const to = services.get(published.service)?.members[0];
    if (to === undefined || published.protocol !== 'tcp') continue;
    const [host, port] = [published.hostIp.startsWith('127.') ? published.hostIp : '127.0.0.1', Number(published.published)];
    if (port === [...services.values()].at(-1)?.ports[0])
      throw new LaunchError(
        `${APP} needs the port ${port}, which ${to} publishes. Leave it out with --without ${published.service}`,
      );
    const isDirect = !isPrivate && sealPlan.kept.includes(published) && place.host === '127.0.0.1';
    if (isDirect && needsLinks)
      throw new LaunchError(
        `Windtunnel cannot put a proxy between ${APP} and ${to}, because a container may use the port ${port} by an address of this machine. Let the containers connect to ${published.service}:${published.target}`,
      );
    const upstream = `${place.host}:${publish(model, to, published.target, place, freePorts)}`;
    if (!isDirect) routes.set(`${host}:${port}`, { host, port, to, upstream });
  }
  return routes;
}
