// Lets the simulation run the real client without sockets and without chance. This is no public option.

import type { ConnectChannel } from './session.ts';

/** The key of a `ClientTransport` among a client's options. */
export const TRANSPORT = Symbol('transport');

export interface ClientTransport {
  readonly connect: ConnectChannel;
  readonly newClientId: () => string;
}
