// Blocks the Unix sockets of the user's servers that containers mount, because no firewall sees those connections.

import { chmodSync, statSync } from 'node:fs';
import { once } from 'node:events';
import { createServer } from 'node:net';
import { join, posix, relative } from 'node:path';
import { attempt } from '../../../../../runtime/attempt.ts';
import { discardFolder } from '../../../../../runtime/clean-up.ts';
import { realPath } from '../../../../../runtime/real-path.ts';
import { makeTemporaryFolder } from '../../../../../runtime/temporary-folder.ts';
import { type ComposeMount, escaped, partsOf, withSource } from '../../../docker/mount-parts.ts';
import type { LaunchGuard } from '../../../outside/extent.ts';
import { isSystemSocket, listServerSockets } from '../../../sockets/server-sockets.ts';
import { type ComposeModel, ENGINE_SOCKET, isEngineSocket } from '../model.ts';

/** Changes `model`, so that each such socket leads to one that tells the guard, and closes the connection. */
export async function blockMountedSockets(model: ComposeModel, guard: LaunchGuard, cleanup: AsyncDisposableStack): Promise<void> {
  const allowed = guard.allowed.flatMap(({ path }) => (path === undefined ? [] : realPath(path)));
  const running = listServerSockets();
  for (const [member, { volumes = [] }] of Object.entries(model.services ?? {}))
    for (const [at, mount] of volumes.slice().entries()) {
      if (partsOf(mount).kind !== 'path' || isEngineSocket(mount)) continue;
      const source = realPath(partsOf(mount).source);
      for (const socket of findSockets(source, running).filter((each) => !allowed.includes(each))) {
        const standIn = await listenInstead(() => guard.recordBlocked(member, socket), cleanup);
        if (socket === source) volumes[at] = withSource(mount, standIn);
        else volumes.push(`${escaped(standIn)}:${posix.join(findTarget(mount), escaped(relative(source, socket)))}`);
      }
    }
}

function findSockets(source: string, running: readonly string[]): string[] {
  if (attempt(() => statSync(source).isSocket()) === true) return isSystemSocket(source) ? [] : [source];
  // Monitoring agents mount the machine's whole / or /run, in which sockets come and go.
  if (source === '/' || source === '/run') return [];
  return running.filter((socket) => socket.startsWith(`${source}/`) && !ENGINE_SOCKET.test(socket));
}

function findTarget(mount: ComposeMount): string {
  return (typeof mount === 'string' ? mount.split(':')[1] : mount.target) ?? '';
}

async function listenInstead(onConnection: () => void, cleanup: AsyncDisposableStack): Promise<string> {
  const path = join(
    cleanup.adopt(makeTemporaryFolder('socket'), (folder) => discardFolder(folder)),
    's',
  );
  const server = createServer((socket) => {
    onConnection();
    socket.destroy();
  });
  await once(server.listen(path), 'listening');
  cleanup.use(server);
  // A container may run as any user.
  chmodSync(path, 0o666);
  return path;
}
