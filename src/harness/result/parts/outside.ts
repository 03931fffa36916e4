// The connections to servers outside the run that the survey or the growth test would have needed.

import { z } from 'zod';
import { quoteShellWord } from '../../../runtime/shell-word.ts';

/** The value of `from` for the load's own connections. No member can have this name. */
export const THE_LOAD = 'the load';
const MAX_SHOWN = 3;

const outsideConnection = z.strictObject({
  from: z.string().describe(`The member, or '${THE_LOAD}'`),
  address: z.string().describe('host:port, or the path of a Unix socket'),
  blocked: z.boolean().describe('False if the machine could only watch, so that the connection was made'),
});
export type OutsideConnection = z.infer<typeof outsideConnection>;

export const outsideUse = z.strictObject({
  connections: z.array(outsideConnection),
  stoppedBecause: z.string().optional().describe('Present if the pass was given up'),
});
export type OutsideUse = z.infer<typeof outsideUse>;

/** Returns a clause such as 'api connects to 10.0.0.5:5432, which is outside the run'. */
export function describeConnections(connections: readonly Pick<OutsideConnection, 'from' | 'address'>[]): string {
  const callers = [...new Set(connections.map(({ from }) => from))];
  const addresses = [...new Set(connections.map(({ address }) => address))];
  const subject = `${callers.join(' and ')} ${callers.length === 1 ? 'connects' : 'connect'}`;
  return `${subject} to ${describeServers(addresses)}`;
}

export function describeServers(addresses: readonly string[]): string {
  const more = addresses.length > MAX_SHOWN ? ` and ${addresses.length - MAX_SHOWN} more` : '';
  return `${addresses.slice(0, MAX_SHOWN).join(', ')}${more}, which ${addresses.length === 1 ? 'is' : 'are'} outside the run`;
}

/** Returns a sentence with the flag that allows these connections. */
export function adviseOnOutside({ connections }: Pick<OutsideUse, 'connections'>): string {
  const list = [...new Set(connections.map(({ address }) => address))].join(',') || 'all';
  return `Add --allow-outside ${quoteShellWord(list)} if extra requests do no harm there.`;
}
