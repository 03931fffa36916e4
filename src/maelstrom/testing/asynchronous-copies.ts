// A faulty node that Maelstrom must catch. The first node takes all writes and sends copies to the
// others, which answer reads from their copies. A copy takes effect only when the next one of its key arrives,
// so that reads are stale however quickly the machine delivers messages.

import { createInterface } from 'node:readline';
import type { Body, Packet } from '../protocol.ts';

const values = new Map<unknown, unknown>();
const pending = new Map<unknown, unknown>();
let id = '';
let peers: readonly string[] = [];

const send = (dest: string, body: Body) => process.stdout.write(`${JSON.stringify({ src: id, dest, body })}\n`);

createInterface({ input: process.stdin }).on('line', (line) => {
  const { src, body } = JSON.parse(line) as Packet;
  const { type, msg_id: question = 0, key, value } = body;
  const answer = (found: Omit<Body, 'in_reply_to'>) => send(src, { ...found, type: String(found.type), in_reply_to: question });
  if (type === 'init') {
    id = body['node_id'] as string;
    peers = body['node_ids'] as readonly string[];
    answer({ type: 'init_ok' });
  } else if (type === 'copy') {
    if (pending.has(key)) values.set(key, pending.get(key));
    pending.set(key, value);
  } else if (type === 'read') answer(values.has(key) ? { type: 'read_ok', value: values.get(key) } : { type: 'error', code: 20 });
  // Forwarded unchanged, so that the answer goes to the client.
  else if (id !== peers[0]) process.stdout.write(`${JSON.stringify({ src, dest: peers[0], body })}\n`);
  else if (type === 'cas' && values.get(key) !== body['from']) answer({ type: 'error', code: 22 });
  else {
    values.set(key, type === 'cas' ? body['to'] : value);
    for (const peer of peers.slice(1)) send(peer, { type: 'copy', key, value: values.get(key) });
    answer({ type: `${type}_ok` });
  }
});
