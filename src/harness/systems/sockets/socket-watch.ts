// Samples the members' sockets while a fault blocks their traffic.

import { type Clock, sleep } from '../../../runtime/clock.ts';
import { errorMessage } from '../../../runtime/error-message.ts';
import { CLIENT, type Direction } from '../../links/rule.ts';
import type { Family } from '../members/process-family.ts';
import type { SocketFindings, SocketWatch } from '../parts.ts';
import type { LinkPort } from './bypasses.ts';
import { SampleThread } from './sample-thread.ts';
import type { SocketSample } from './sample-worker.ts';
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

/** Watches the sockets of members that are processes of this machine. */
export function watchSockets(blocked: readonly Direction[], { familyOf, links, ...rest }: SocketWatchOptions): SocketWatch {
  const ends = new Set(blocked.flatMap(({ from, to }) => [from, to]));
  const load = ends.delete(CLIENT) ? process.pid : undefined;
  return watchSamples((thread) => {
    const running = [...ends].flatMap((member) => {
      const family = familyOf(member);
      return family ? [[member, family] as const] : [];
    });
    return thread.sample({ families: Object.fromEntries(running), load, blocked, links });
  }, rest);
}

/** Takes one sample. `thread` can take samples on this machine, and is closed when the watch ends. */
type TakeSample = (thread: SampleThread) => Promise<SocketSample>;

/** Takes samples until the watch is stopped. */
export function watchSamples(take: TakeSample, options: Pick<SocketWatchOptions, 'own' | 'clock'>): SocketWatch {
  const stop = new AbortController();
  const findings = sampleUntil(stop.signal, take, options);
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
  take: TakeSample,
  { own, clock }: Pick<SocketWatchOptions, 'own' | 'clock'>,
): Promise<SocketFindings> {
  const bypasses = new Set<string>();
  let unseen: readonly string[] | undefined;
  let samples = 0;
  const thread = new SampleThread();
  try {
    do {
      const beganMs = clock.now();
      const sample = await take(thread);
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
  await thread.close();
  return { looks: samples, bypasses: [...bypasses], unseen };
}
