// A link that does not listen cannot count the connections that it refuses. The kernel's count of resets is an upper bound.

import { readFileSync } from 'node:fs';
import { attempt } from '../../runtime/attempt.ts';

/** Returns the number of TCP resets that this machine has sent (tcpOutRsts of RFC 4022). Undefined outside Linux. */
export function countSentResets(): number | undefined {
  const lines = attempt(() => readFileSync('/proc/net/snmp', 'utf8'))?.split('\n') ?? [];
  const [names = [], values = []] = lines.filter((line) => line.startsWith('Tcp:')).map((line) => line.split(' '));
  const value = values[names.indexOf('OutRsts')];
  return value === undefined ? undefined : Number(value);
}
