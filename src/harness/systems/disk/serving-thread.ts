// The worker thread that serves the kernel's FUSE requests. It uses blocking calls, which are the fastest in Node, so it cannot
// wait for messages. Instead, it reads pending messages before it handles each request. Programs that use the disk cannot tell
// the difference.

import { readSync } from 'node:fs';
import { parentPort, receiveMessageOnPort, workerData } from 'node:worker_threads';
import { known } from '../../../runtime/assert.ts';
import { sharedTimeOffsetMs, systemClock } from '../../../runtime/clock.ts';
import { FuseServer } from './fuse-server.ts';
import type { FromThread, ThreadData, ToThread } from './messages.ts';
import { COUNTS } from './vocabulary.ts';
import { Volume } from './volume.ts';

const port = known(parentPort, 'this file runs as a worker');
const { model, fsyncMs, counts } = workerData as ThreadData;
const offsetMs = sharedTimeOffsetMs();
// '.' is the real folder, because the process entered it before the mount covered it.
const volume = new Volume('.', model);
let server: FuseServer | undefined;

function tell(message: FromThread): void {
  port.postMessage(message);
}

function obey(message: ToThread): void {
  switch (message.kind) {
    case 'serve':
      serve(message.device);
      return tell({ kind: 'done' });
    case 'stop':
      server = undefined;
      return;
    case 'settle':
      return volume.settle();
    case 'freeze':
      volume.advance(message.atMs);
      return volume.freeze();
    case 'faults':
      volume.faults = { ...volume.faults, ...message.faults };
      return;
    case 'synced':
      return server?.finishSync(message.unique);
    case 'lose':
      return tell({ kind: 'done', loss: volume.lose(message.tornSeed) });
    case 'close':
      volume.tree.removeStandIns();
      return tell({ kind: 'done' });
  }
}

function serve(device: number): void {
  server = new FuseServer({
    device,
    volume,
    fsyncMs,
    count(what, amount) {
      const at = COUNTS.indexOf(what);
      counts[at] = (counts[at] as number) + amount;
    },
    postpone: (request) => tell({ kind: 'postponed', request }),
  });
  const { request } = server;
  while (server !== undefined) {
    if (!receive(device, request)) continue;
    for (let next = receiveMessageOnPort(port); next !== undefined; next = receiveMessageOnPort(port))
      obey(next.message as ToThread);
    volume.advance(systemClock.now() + offsetMs);
    (server as FuseServer | undefined)?.answer();
  }
}

/** Reads the kernel's next FUSE request into `request`. Returns false if the request was withdrawn. */
function receive(device: number, request: Buffer): boolean {
  try {
    readSync(device, request, 0, request.length, null);
    return true;
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === 'ENOENT' || code === 'EINTR' || code === 'EAGAIN') return false;
    throw code === 'ENODEV'
      ? new Error('another process unmounted the simulated disk. Run again, and leave the disk mounted until the run ends')
      : error;
  }
}

port.on('message', obey);
tell({ kind: 'done' });
