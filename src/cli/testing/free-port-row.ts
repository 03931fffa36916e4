// Finds consecutive ports, for a cluster whose ports follow the first one.

import { freePorts, releasePorts, reservePort } from '../../harness/systems/members/free-ports.ts';
import { freshSeed, Random } from '../../runtime/random.ts';

/** Returns the first of `count` consecutive free loopback ports, which stay reserved until this process ends. */
export async function freePortRow(count: number): Promise<number> {
  const random = new Random(freshSeed());
  for (;;) {
    const [first = 0] = await freePorts(1, random);
    const row = [first];
    while (row.length < count && (await reservePort(first + row.length))) row.push(first + row.length);
    if (row.length === count) return first;
    releasePorts(row);
  }
}
