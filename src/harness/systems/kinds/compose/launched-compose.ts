// The options and the result of a launch, with a compose file or with only an application on the host.

import { known } from '../../../../runtime/assert.ts';
import type { LaunchContext } from '../../system-kind.ts';
import { APP } from './app/options.ts';
import type { ValidComposeFile } from './options.ts';
import type { ServiceOutline } from './outline.ts';
import type { ComposeSystem } from './system.ts';

export interface ComposeFileOptions extends Pick<
  LaunchContext,
  | 'systemId'
  | 'folder'
  | 'logFolder'
  | 'clock'
  | 'tracing'
  | 'profiling'
  | 'outsideGuard'
  | 'onStep'
  | 'onNote'
  | 'packetFaults'
  | 'needsLinks'
  | 'prefersLinks'
  | 'callReading'
  | 'observesCalls'
  | 'faults'
  | 'signal'
> {
  /** Seed for the jitter of faults. Default 0. */
  readonly seed?: number;
  readonly system: ValidComposeFile;
}

export interface LaunchedCompose {
  readonly running: ComposeSystem;
  /** The services, including the ports that their images expose. */
  readonly outline: readonly ServiceOutline[];
  /** The service that receives requests that name only a path. Undefined if no service has a port. */
  readonly front: string | undefined;
  /** See `SystemAddresses`. */
  readonly movedPorts: Readonly<Record<string, string>>;
}

/** Treats the application's port as a published one, so that a load that names it cannot reach the user's own copy. */
export function addApp(launched: LaunchedCompose, app: ServiceOutline | undefined): LaunchedCompose {
  if (app === undefined) return launched;
  if (launched.running.tests !== undefined) return { ...launched, outline: [...launched.outline, app] };
  const { running, outline, movedPorts } = launched;
  const port = known(running.appPort, 'the application listens');
  const { endpoint, directEndpoint } = known(
    running.members.find(({ id }) => id === APP),
    'the application is a member',
  );
  return {
    ...launched,
    outline: [...outline, { ...app, ports: [port], published: { [port]: port } }],
    movedPorts: { ...movedPorts, ...(!directEndpoint.endsWith(`:${port}`) && { [port]: endpoint }) },
  };
}
