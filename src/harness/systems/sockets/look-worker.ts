// The thread of a `watchSockets`. It answers each request with one look at the sockets.

import { parentPort } from 'node:worker_threads';
import type { Direction } from '../links/rule.ts';
import { type Bypass, bypassesOf, type LinkPort } from './bypasses.ts';
import { type Owners, SocketReader } from './socket-reader.ts';

export interface LookRequest extends Owners {
  readonly blocked: readonly Direction[];
  readonly links: readonly LinkPort[];
}

export interface Look {
  readonly bypasses: readonly Bypass[];
  readonly unseen: readonly string[];
}

const reader = new SocketReader();
parentPort?.on('message', (request: LookRequest) => {
  const sockets = reader.read(request);
  const look: Look = { bypasses: bypassesOf(sockets, request.blocked, request.links), unseen: sockets.unseen };
  parentPort?.postMessage(look, []);
});
