// The commands of a link container, besides those that every network has.

import type { LinkCommands } from '../../../links/protocol.ts';
import type { End } from '../../sockets/socket-tables.ts';
import type { EngineFilterPlan } from './engine-filter.ts';
import type { RelayedPort } from './host-relay.ts';

/** A port of the link container at which the load reaches a port of the member. */
export interface LinkEntrance {
  readonly listens: number;
  readonly port: number;
}

export interface MemberLinksPlan {
  readonly member: string;
  /** The other members. */
  readonly callers: readonly string[];
  readonly entrances: readonly LinkEntrance[];
  /** Address to listen on. */
  readonly host: string;
  readonly seed: number;
}

/** The sockets at which a container waits for other containers. */
export interface Listeners {
  readonly tcp: readonly End[];
  readonly udp: readonly End[];
}

export interface MemberPlace extends Listeners {
  /** One IP address of the member. Absent while the member does not run, or is in no network. */
  readonly address?: string | undefined;
}

export interface LinkContainerCommands extends Pick<
  LinkCommands,
  'readCalls' | 'calls' | 'observeCalls' | 'takeReport' | 'times'
> {
  readonly start: { readonly ask: MemberLinksPlan; readonly answer: null };
  /** Names the member that has each IP address now. */
  readonly callers: { readonly ask: { readonly byAddress: Readonly<Record<string, string>> }; readonly answer: null };
  readonly place: { readonly ask: MemberPlace; readonly answer: null };
  /** The member is about to get a signal. */
  readonly stopping: { readonly ask: object; readonly answer: null };
  /** Reads the listeners of the container's own network namespace. */
  readonly listeners: { readonly ask: object; readonly answer: Listeners };
  /** Reads the TCP tables of that namespace. */
  readonly tcpTables: { readonly ask: object; readonly answer: string[] };
  /** Each of these replaces `start`, in a container that has no links. */
  readonly relay: { readonly ask: { readonly ports: readonly RelayedPort[] }; readonly answer: null };
  readonly filterEngine: { readonly ask: EngineFilterPlan; readonly answer: null };
}
