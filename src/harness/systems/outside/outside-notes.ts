// Names the outside servers that a system uses under the user's own load. Nothing is blocked there.

import { type Clock, every } from '../../../runtime/clock.ts';
import { describeConnections } from '../../result/parts/outside.ts';
import { readAllowedServers, resolveServers } from './allowed-servers.ts';
import type { SystemExtent } from './extent.ts';
import { SystemConnections } from './system-connections.ts';

const READ_EVERY_MS = 5_000;
const MAX_NOTES = 5;

/** Resolves with a function that takes a last look, and ends the watch. Neither rejects if the connections cannot be seen. */
export async function noteOutsideServers(
  extent: SystemExtent,
  options: { readonly clock: Clock; readonly signal: AbortSignal; readonly onNote: (note: string) => void },
): Promise<() => Promise<void>> {
  const system = new SystemConnections(await resolveServers(readAllowedServers()), { ...options, confines: false });
  const notes = new Set<string>();
  const read = async (): Promise<void> => {
    for (const { monitor, address } of await system.read().catch(() => [])) {
      const note = `${describeConnections([{ from: monitor.member, address }])}. Your load may read and write there`;
      if (notes.has(note) || notes.size >= MAX_NOTES) continue;
      notes.add(note);
      options.onNote(note);
    }
  };
  await system.cover(extent).then(read, () => {});
  const cancel = every(options.clock, READ_EVERY_MS, () => void read());
  return async () => {
    cancel();
    await read();
    await system.close();
  };
}
