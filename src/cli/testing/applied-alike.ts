// Checks that all nodes of a cluster have applied and stored the same data.

import { expect, vi } from 'vitest';
import { checkRaftInvariants } from '../../harness/systems/reference/raft-invariants.ts';
import type { Cluster } from '../../harness/systems/running-system.ts';

const PATIENCE = { timeout: 120_000, interval: 50 };

/** Returns the last applied index of each node. */
export async function appliedIndexes({ nodes }: Cluster): Promise<Map<string, number>> {
  const indexes = await Promise.all(
    nodes.map(async ({ id, directHttpEndpoint }): Promise<[string, number]> => {
      const text = await (await fetch(`http://${directHttpEndpoint}/metrics`)).text();
      return [id, Number(/^distributed_raft_applied_index(?:{.*})? (\d+)$/m.exec(text)?.[1])];
    }),
  );
  return new Map(indexes);
}

/** Waits until all nodes have applied everything, ends them, and compares their final events. */
export async function expectAlike(cluster: Cluster): Promise<void> {
  await vi.waitFor(async () => expect(new Set((await appliedIndexes(cluster)).values()).size).toBe(1), PATIENCE);
  for (const { id } of cluster.nodes) await cluster.shutDown(id);
  const applied = cluster.events.filter((event) => event.type === 'applied');
  const digests = cluster.nodes.map(({ id }) => applied.findLast(({ node }) => node === id)?.digest);
  expect(digests[0]).toBeDefined();
  expect(new Set(digests).size).toBe(1);
  expect(checkRaftInvariants(applied)).toMatchObject({ verdict: 'valid' });
}
