// Each marked line must be an error. `npm run typecheck` is the test.

import type { ConnectedClient, DisconnectedClient, UninitializedClient } from './client.ts';

export function misuse(uninitialized: UninitializedClient, connected: ConnectedClient, disconnected: DisconnectedClient): void {
  // @ts-expect-error a client that has not connected cannot execute
  void uninitialized.execute('select 1');
  // @ts-expect-error nor disconnect
  void uninitialized.disconnect();
  // @ts-expect-error a connected client does not connect again
  void connected.connect();
  // @ts-expect-error a disconnected client cannot execute
  void disconnected.execute('select 1');
  // @ts-expect-error a connected client has no reason for its end
  void connected.reason;
}
