// The worker thread of `SampleThread`. It responds to each request with one sample of the sockets.

import { parentPort } from 'node:worker_threads';
import type { Direction } from '../../links/rule.ts';
import { type Bypass, bypassesOf, type LinkPort, type PublishedPort } from './bypasses.ts';
import { type Owners, SocketReader } from './socket-reader.ts';

export interface SampleRequest extends Owners {
  readonly blocked: readonly Direction[];
  readonly links: readonly LinkPort[];
  readonly published?: readonly PublishedPort[];
}

export interface SocketSample {
  readonly bypasses: readonly Bypass[];
  readonly unseen: readonly string[];
}

const reader = new SocketReader();
parentPort?.on('message', (request: SampleRequest) => {
  const sockets = reader.read(request);
  const sample: SocketSample = {
    bypasses: bypassesOf(sockets, request.blocked, request.links, request.published),
    unseen: sockets.unseen,
  };
  parentPort?.postMessage(sample, []);
});
