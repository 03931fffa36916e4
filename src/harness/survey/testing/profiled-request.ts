// Makes a single request with a CPU time and samples in the service `api`.

import type { SingleRequest } from '../../observe/calls/attribution.ts';
import type { StackFrame } from '../../observe/profiles/samples.ts';

export function makeFrame(name: string, runningLine = 7): StackFrame {
  return { name, file: 'api/shop.py', runningLine, isInRepository: true };
}

/** The request takes 100 ms. @param functions the sampled milliseconds, by function */
export function makeRequest(
  cpuMs: number,
  functions: Readonly<Record<string, number>>,
  more: Partial<SingleRequest> = {},
): SingleRequest {
  const samples = Object.entries(functions).map(([name, ms]) => ({ atMs: 1, ms, stack: [makeFrame('handle'), makeFrame(name)] }));
  return {
    load: 'shop',
    name: 'GET /export',
    operation: 'GET /export',
    service: 'api',
    outcome: 'ok',
    fromMs: 0,
    toMs: 100,
    calls: [],
    doubtful: [],
    unread: new Map(),
    cpuMs: new Map([['api', cpuMs]]),
    profiles: new Map([['api', { samples, waits: [] }]]),
    ...more,
  };
}
