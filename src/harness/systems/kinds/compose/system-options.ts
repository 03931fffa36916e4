// The settings with which the services of a compose file are launched.

import type { LinkNetwork } from '../../docker/links/link-container.ts';
import type { LocalSystemOptions } from '../../members/launched-system.ts';
import type { LaunchContext, PacketFaults } from '../../system-kind.ts';
import type { AppSandbox } from './app/app-sandbox.ts';
import type { AppPlan } from './app/plan.ts';
import type { ObservedServices } from './observed-services.ts';
import type { SetupCommand } from './options.ts';
import type { ComposeProject } from './project.ts';

export interface ComposeSystemOptions
  extends Omit<LocalSystemOptions, 'links'>, Pick<LaunchContext, 'tracing' | 'profiling' | 'outsideGuard' | 'signal'> {
  /** Present if an application runs on this machine. */
  readonly app?: AppPlan | undefined;
  /** Present with `app`. */
  readonly appSandbox?: AppSandbox | undefined;
  /** A name that no other launch has. The Compose project has it too. */
  readonly name: string;
  /** Undefined without a compose file. */
  readonly project: ComposeProject | undefined;
  /** The service that receives requests that name only a path. */
  readonly front: string | undefined;
  readonly setup?: readonly SetupCommand[] | undefined;
  /** Present if the members get the switch. */
  readonly packetFaults?: PacketFaults | undefined;
  /** Present if the members get links. Has the networks of each member's link container. */
  readonly linkNetworks?: ReadonlyMap<string, readonly LinkNetwork[]> | undefined;
  /** Present if no fault needs links, so that they only read calls. */
  readonly observed?: ObservedServices | undefined;
  /** Why the members get no links although their calls should be read. */
  readonly whyNoLinks?: string | undefined;
  /** Whether that reason is a failed start with links. */
  readonly haveLinksFailed?: boolean;
  /** See `ContainerLinksOptions`. */
  readonly relayAddresses?: Readonly<Record<string, string>>;
  /** The member for the name of each relay's container. */
  readonly relays?: ReadonlyMap<string, string>;
  /** See `ComposeMemberOptions`. */
  readonly isEngineWatched: boolean;
  /** Seed for the jitter of faults. Default 0. */
  readonly seed?: number;
  readonly onNote: (note: string) => void;
  /** Removes everything that the run created in the engine. Never rejects. */
  readonly remove: () => Promise<void>;
}
