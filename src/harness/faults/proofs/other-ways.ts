// Turns samples of the members' sockets into evidence that no connection bypassed the fault `partition` or `hold`.

import { plural } from '../../../runtime/numbers.ts';
import type { SocketFindings } from '../../systems/parts.ts';
import type { Evidence } from './evidence.ts';

const MAX_NAMED = 3;

/**
 * Returns evidence that no socket bypassed the blocked traffic.
 * @param findings undefined if the system's sockets cannot be inspected
 */
export function noOtherWay(findings: SocketFindings | undefined): Evidence[] {
  if (findings === undefined)
    return [
      {
        holds: true,
        text: 'bypassing connections were not checked: the run can inspect sockets only of processes on Linux, and of containers whose faults act on packets',
      },
    ];
  const { looks, bypasses, unseen } = findings;
  const gaps = unseen.map((gap) => ({ holds: true, text: `not inspected: ${gap}` }));
  if (bypasses.length === 0)
    return looks === 0
      ? gaps
      : [{ holds: true, text: `no socket bypassed the fault, in ${plural(looks, 'sample')} of the members' sockets` }, ...gaps];
  const more = bypasses.length > MAX_NAMED ? [`and ${bypasses.length - MAX_NAMED} more`] : [];
  const remedy = remedyFor(bypasses);
  return [
    { holds: false, text: `traffic could bypass the fault: ${[...bypasses.slice(0, MAX_NAMED), ...more].join('; ')}. ${remedy}` },
  ];
}

function remedyFor(bypasses: readonly string[]): string {
  if (bypasses.some((text) => text.includes('published port')))
    return "No fault acts on a published port: let containers use the member's name, and let the load name only a path or a service";
  return bypasses.every((text) => text.includes('Unix socket'))
    ? "No fault cuts a Unix socket: use TCP. Processes also need address(), or processes({ ... }, { network: 'private' })"
    : "To cut members that use their own addresses, give them a private network: processes({ ... }, { network: 'private' })";
}
