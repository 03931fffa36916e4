import type { Random } from '../../../runtime/random.ts';
import type { FlowHttp } from '../clients/inputs.ts';

export interface ClientContext {
  /** Returns host:port of a service's members, round-robin. Default: the last service. */
  readonly address: (service?: string) => string;
  /** host:port of every member, by service. */
  readonly addresses: Readonly<Record<string, readonly string[]>>;
  /**
   * The same HTTP client as in flows. By default it follows no redirects and keeps no cookies. It measures only named requests.
   */
  readonly http: FlowHttp;
  /** The virtual user of this client, from 0, or -1 for the clients that do the final reads. */
  readonly user: number;
  /**
   * Name of the member that this client reads at the end, to compare its data with the other members' data. `address`
   * and request paths then go to that member.
   * @remarks Undefined for all other clients.
   */
  readonly member?: string | undefined;
  /**
   * Id that distinguishes runs on a system that was already running. Use the id in the names of sets, queues and counters.
   * @remarks The id is '' if the system was started for the run. Keys get the id as a prefix automatically.
   */
  readonly run: string;
  /** Seeded random numbers, so that a run can be repeated. */
  readonly random: Pick<Random, 'float' | 'integer'>;
  /** Aborted when the client is no longer used, for example after a timeout. */
  readonly signal: AbortSignal;
}

export interface ClientLife {
  /** Called once for the run, on one client, before the load. May create tables or queues. */
  readonly setup?: () => Promise<unknown>;
  /** Called when the client is no longer used. */
  readonly close?: () => unknown;
}

/**
 * Makes a client for one virtual user, which does one operation at a time. Called before the user's first operation, and again
 * after each failed operation, because the connection may be broken. The client is kept if the error says `maybeApplied: false`.
 */
export type ClientFactory<Client> = (context: ClientContext) => (Client & ClientLife) | Promise<Client & ClientLife>;
