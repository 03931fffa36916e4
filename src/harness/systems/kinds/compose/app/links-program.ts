// The links of an application on the host. The arguments are a role and a seed. Each process ends when its input closes.
//   shared: carries all connections, in this machine's network.
//   outer: carries the application's calls out of its private network. It starts the inner process, behind its further arguments.
//   inner: carries the load into that network. Its commands arrive at the descriptor 3.

import { Socket } from 'node:net';
import { systemClock } from '../../../../../runtime/clock.ts';
import { startProgram } from '../../../../../runtime/program.ts';
import { Random } from '../../../../../runtime/random.ts';
import { LinkTable } from '../../../../links/link-table.ts';
import { serveLinks } from '../../../../links/serve-links.ts';
import { type ListeningPeer, listenThroughPeer } from '../../../namespaces/peer-listen.ts';

const [, program = '', role, seed = '0', ...enterNetwork] = process.argv;

function startInner(): ListeningPeer {
  const command = [...enterNetwork, process.execPath, program, 'inner', seed];
  const { child, ended } = startProgram(command, { stdio: ['ignore', 'ignore', 'inherit', 3, 'ipc'] });
  void ended.then(() => process.exit(1));
  return child;
}

if (role === 'inner') process.once('disconnect', () => process.exit());
const peer = role === 'outer' ? startInner() : role === 'inner' ? (process as unknown as ListeningPeer) : undefined;
const table = new LinkTable(systemClock, new Random(Number(seed)), peer && listenThroughPeer(peer));
const commands = role === 'inner' ? new Socket({ fd: 3 }) : undefined;
await serveLinks(table, commands ?? process.stdin, commands ?? process.stdout);
process.exit();
