// Turns samples of the members' sockets into evidence that no connection bypassed a partition or a hold.

import { plural } from '../../runtime/numbers.ts';
import type { SocketFindings } from '../systems/parts.ts';
import type { Evidence } from './evidence.ts';

const MAX_NAMED = 3;

/** @param findings undefined if the system's sockets cannot be seen */
export function noOtherWay(findings: SocketFindings | undefined): Evidence[] {
  if (findings === undefined)
    return [
      {
        holds: true,
        text: 'other ways between them were not looked for: the run sees sockets only of members that are programs on Linux',
      },
    ];
  const { looks, bypasses, unseen } = findings;
  const gaps = unseen.map((gap) => ({ holds: true, text: `not looked at: ${gap}` }));
  if (bypasses.length === 0)
    return looks === 0
      ? gaps
      : [{ holds: true, text: `no socket went around it, in ${plural(looks, 'look')} at their processes` }, ...gaps];
  const more = bypasses.length > MAX_NAMED ? [`and ${bypasses.length - MAX_NAMED} more`] : [];
  const remedy = bypasses.every((text) => text.includes('Unix socket'))
    ? "No fault cuts a Unix socket: use TCP, with address() or on processes({ ... }, { network: 'private' })"
    : "To cut members that use their own addresses, give them a private network: processes({ ... }, { network: 'private' })";
  return [{ holds: false, text: `they had another way: ${[...bypasses.slice(0, MAX_NAMED), ...more].join('; ')}. ${remedy}` }];
}
