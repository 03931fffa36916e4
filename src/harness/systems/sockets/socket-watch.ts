// Samples the members' sockets while a fault blocks their traffic.

import { once } from 'node:events';
import { Worker } from 'node:worker_threads';
import { type Clock, sleep } from '../../../runtime/clock.ts';
import { entryPoint } from '../../../runtime/entry-point.ts';
import { errorMessage } from '../../../runtime/error-message.ts';
import { CLIENT, type Direction } from '../links/rule.ts';
import type { Family } from '../members/process-family.ts';
import type { SocketFindings, SocketWatch } from '../parts.ts';
import type { LinkPort } from './bypasses.ts';
import type { SocketSample, SampleRequest } from './sample-worker.ts';
import type { OwnSockets } from './own-sockets.ts';

export interface SocketWatchOptions {
  /** Returns a member's processes, or undefined if the member does not run. */
  readonly familyOf: (member: string) => Family | undefined;
  readonly links: readonly LinkPort[];
  readonly own: Pick<OwnSockets, 'has'>;
  readonly clock: Clock;
}

/** The pause after a sample is this many times as long as the sample took, so that sampling takes little CPU from the members. */
const PAUSE_PER_SAMPLE = 9;
const SHORTEST_PAUSE_MS = 20;
const LONGEST_PAUSE_MS = 500;

export function watchSockets(blocked: readonly Direction[], options: SocketWatchOptions): SocketWatch {
  const stop = new AbortController();
  const findings = sampleUntil(stop.signal, blocked, options);
  return {
    stop() {
      stop.abort();
      return findings;
    },
  };
}

/** Samples the sockets until `signal` is aborted, and at least once. Never rejects. */
async function sampleUntil(
  signal: AbortSignal,
  blocked: readonly Direction[],
  { familyOf, links, own, clock }: SocketWatchOptions,
): Promise<SocketFindings> {
  const ends = new Set(blocked.flatMap(({ from, to }) => [from, to]));
  const load = ends.delete(CLIENT) ? process.pid : undefined;
  const bypasses = new Set<string>();
  let unseen: readonly string[] | undefined;
  let samples = 0;
  let worker: Worker | undefined;
  try {
    worker = new Worker(entryPoint(new URL('./sample-worker.ts', import.meta.url), import.meta.url), { execArgv: [] });
    do {
      const beganMs = clock.now();
      const running = [...ends].flatMap((member) => {
        const family = familyOf(member);
        return family ? [[member, family] as const] : [];
      });
      worker.postMessage({ families: Object.fromEntries(running), load, blocked, links } satisfies SampleRequest, []);
      const [sample] = (await once(worker, 'message')) as [SocketSample];
      for (const { from, inode, text } of sample.bypasses) if (from !== CLIENT || !own.has(inode)) bypasses.add(text);
      // Report sockets as unreadable only if they were unreadable in every sample. A single sample may fail merely because a
      // process was exiting.
      unseen = (unseen ?? [...new Set(sample.unseen)]).filter((gap) => sample.unseen.includes(gap));
      // Do not scale the pause after the first sample, whose time includes the start of the worker thread.
      const pauseMs = ++samples === 1 ? 0 : PAUSE_PER_SAMPLE * (clock.now() - beganMs);
      await sleep(clock, Math.min(Math.max(pauseMs, SHORTEST_PAUSE_MS), LONGEST_PAUSE_MS), signal).catch(() => {});
    } while (!signal.aborted);
  } catch (error) {
    unseen = [...(unseen ?? []), `their sockets after an error: ${errorMessage(error)}`];
  }
  await worker?.terminate();
  return { looks: samples, bypasses: [...bypasses], unseen };
}
