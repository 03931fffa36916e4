// Runs the rows of parts.ts, each in a new process.

import { join } from 'node:path';
import { BARE_LOOP } from './parts.ts';
import { type Peer, printed } from './peers.ts';
import type { Measurement } from './result.ts';

/** V8 has optimized the code of a flow after about this many requests. As many again are measured. */
const REQUESTS = 50_000;
const TIMEOUT_SECONDS = 60;

export async function measurePart(name: string, url: string, users: number, requests = REQUESTS): Promise<Measurement> {
  const args = [join(import.meta.dirname, 'part-load.ts'), name, url, ...[users, requests, requests].map(String)];
  return JSON.parse(await printed(process.execPath, args, TIMEOUT_SECONDS)) as Measurement;
}

/** The floor for any generator in Node that runs a function for each request. */
export const bareLoop: Peer = {
  name: BARE_LOOP,
  version: () => Promise.resolve(''),
  measure: ({ server, url, n }) => (server === 'nginx' ? measurePart(BARE_LOOP, url, n) : undefined),
};
