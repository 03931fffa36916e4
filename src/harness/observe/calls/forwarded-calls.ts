// Counts a statement once if it passes a proxy, such as PgBouncer, whose links to both sides are read.

import type { CallName } from '../../links/call-report.ts';

export interface ForwardedCall {
  /** The services to which proxies have passed the statement on. */
  readonly forwardedTo?: readonly string[] | undefined;
}

/**
 * Leaves out the statements that a service sends after it has received the same one in the same protocol. The caller's statement
 * stays, because its time includes the wait for the proxy's pool.
 * @param calls single calls, or totals
 */
export function withoutForwarded<Call extends Omit<CallName, 'kind'> & { readonly kind: string }>(
  calls: readonly Call[],
): (Call & ForwardedCall)[] {
  const statements = calls.filter(({ kind }) => kind === 'statement');
  const servers = new Set(statements.map(({ to }) => to));
  if (!statements.some(({ from }) => servers.has(from))) return [...calls];
  const forwarded = new Set<Call>();
  const targets = new Map<Call, string[]>();
  for (const same of Map.groupBy(statements, ({ protocol, name }) => `${protocol}\n${name}`).values()) {
    const receivers = new Set(same.map(({ to }) => to));
    const bySender = Map.groupBy(same, ({ from }) => from);
    for (const [sender, first] of bySender) {
      if (receivers.has(sender)) continue;
      for (const [proxy, own] of Map.groupBy(first, ({ to }) => to)) {
        const reached = new Set([proxy]);
        for (const service of reached)
          for (const call of bySender.get(service) ?? []) {
            forwarded.add(call);
            reached.add(call.to);
          }
        if (reached.size > 1) for (const call of own) targets.set(call, [...reached].slice(1));
      }
    }
  }
  return calls
    .filter((call) => !forwarded.has(call))
    .map((call) => (targets.has(call) ? { ...call, forwardedTo: targets.get(call) } : call));
}
