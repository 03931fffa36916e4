// Known-bad nodes, which prove that the checkers find what they should. For tests only. Such a node
// announces itself on standard output.

import type { Clock } from '../../runtime/clock.ts';
import type { LogFile, LogFolder } from './log-files.ts';

/**
 * - `stale-reads`: answers reads from a cache that no write invalidates. Without the cache, a
 *   canary that leads would always be right.
 * - `ack-before-fsync`: reports its log as durable while it is in memory; see `forgetfulFolder`.
 * - `lost-dedup`: forgets which writes of a session it has applied, so it applies a retry twice.
 * - `slow-requests`: answers correctly, but SLOW_REQUEST_MS later.
 */
export type Canary = (typeof CANARIES)[number];

const CANARIES = ['stale-reads', 'ack-before-fsync', 'lost-dedup', 'slow-requests'] as const;

export const SLOW_REQUEST_MS = 30;

/**
 * Reads WINDTUNNEL_CANARY, names separated by commas. Empty for a good node.
 * @throws RangeError for an unknown name
 */
export function canariesOf(environment: NodeJS.ProcessEnv): ReadonlySet<Canary> {
  const names = (environment['WINDTUNNEL_CANARY'] ?? '').split(',').filter((name) => name !== '');
  return new Set(
    names.map((name) => {
      const canary = CANARIES.find((each) => each === name);
      if (canary === undefined) throw new RangeError(`WINDTUNNEL_CANARY accepts ${CANARIES.join(', ')}, not '${name}'`);
      return canary;
    }),
  );
}

const LIFETIME_MS = 2_000;

export class StaleCache<T> {
  readonly #answers = new Map<string, { readonly answer: T; readonly fromMs: number }>();
  readonly #clock: Clock;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  async get(key: string, ask: () => Promise<T>): Promise<T> {
    const cached = this.#answers.get(key);
    if (cached !== undefined && this.#clock.now() - cached.fromMs < LIFETIME_MS) return cached.answer;
    const answer = await ask();
    this.#answers.set(key, { answer, fromMs: this.#clock.now() });
    return answer;
  }
}

/** How long bytes that count as durable stay in memory. */
export const FORGETFUL_MS = 400;

/**
 * A folder that reports appended bytes as durable at once, but keeps them in memory for
 * FORGETFUL_MS. A killed process loses its memory, while unsynced writes would survive. Each append
 * has its own timer, so the last FORGETFUL_MS are always lost.
 *
 * The first append to a new file is written at once, because a segment without its header would be
 * damaged. Nothing is overwritten, because the log's mark would give the canary away at its next
 * start.
 */
export function forgetfulFolder(folder: LogFolder, clock: Clock): LogFolder {
  return {
    list: () => folder.list(),
    open: async (name) => forgetfulFile(await folder.open(name), clock, false),
    create: async (name) => forgetfulFile(await folder.create(name), clock, true),
    remove: (name) => folder.remove(name),
    sync: () => folder.sync(),
  };
}

function forgetfulFile(file: LogFile, clock: Clock, isNew: boolean): LogFile {
  const waiting: Uint8Array[] = [];
  let beginning = isNew;
  let writing: Promise<void> = Promise.resolve();
  const write = (count: number) => {
    const bytes = Buffer.concat(waiting.splice(0, count));
    if (bytes.byteLength > 0) writing = writing.then(() => file.append(bytes));
    return writing;
  };
  return {
    read: (offset, length) => file.read(offset, length),
    async append(bytes) {
      if (beginning) {
        beginning = false;
        await file.append(bytes);
        return;
      }
      const copy = Uint8Array.from(bytes);
      waiting.push(copy);
      // Errors are ignored, because a canary may lose data.
      clock.scheduleBackground(FORGETFUL_MS, () => void write(waiting.indexOf(copy) + 1).catch(() => {}));
    },
    write: async () => {},
    async truncate(size) {
      await write(waiting.length);
      await file.truncate(size);
    },
    sync: async () => {},
    async close() {
      await write(waiting.length);
      await file.close();
    },
  };
}
