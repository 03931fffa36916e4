// Checks that all nodes of a cluster have applied and stored the same data.

import { expect, vi } from 'vitest';
import { checkRaftInvariants } from '../../../../src/harness/systems/kinds/reference/raft-invariants.ts';
import type { NodeCluster } from '../../../../src/harness/systems/kinds/reference/node-cluster.ts';

const PATIENCE = { timeout: 120_000, interval: 50 };

/** Returns the last applied index of each node. */
export async function appliedIndexes({ members }: NodeCluster): Promise<Map<string, number>> {
  const indexes = await Promise.all(
    members.map(async ({ id, directHttpEndpoint }): Promise<[string, number]> => {
      const text = await (await fetch(`http://${directHttpEndpoint}/metrics`)).text();
      return [id, Number(/^distributed_raft_applied_index(?:{.*})? (\d+)$/m.exec(text)?.[1])];
    }),
  );
  return new Map(indexes);
}

/** Waits until all nodes have applied everything, ends them, and compares their final events. */
export async function expectAlike(cluster: NodeCluster): Promise<void> {
  await vi.waitFor(async () => expect(new Set((await appliedIndexes(cluster)).values()).size).toBe(1), PATIENCE);
  for (const { id } of cluster.members) await cluster.processes.shutDown(id);
  const applied = cluster.reports.all.filter((event) => event.type === 'applied');
  const digests = cluster.members.map(({ id }) => applied.findLast(({ member }) => member === id)?.digest);
  expect(digests[0]).toBeDefined();
  expect(new Set(digests).size).toBe(1);
  expect(checkRaftInvariants(applied)).toMatchObject({ verdict: 'valid' });
}
