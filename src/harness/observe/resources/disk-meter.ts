// Counts the members' bytes to disk as the device gets them. It reads the kernel's counters often, and drops a process's large folios
// from the page cache as soon as they inflate the count. A member then reads those pages again, so no timed load may run meanwhile.

import type { Clock } from '../../../runtime/clock.ts';
import { dropCachedFiles } from './page-cache.ts';
import { uptimeTicks } from './proc-files.ts';
import { readProcessStat } from '../../../runtime/process-stat.ts';
import { WrittenBytes } from './written-bytes.ts';

/** A few synced writes fit between two readings. */
const INTERVAL_MS = 10;
/** A process that has made a large folio may make the next one soon, as a log does that reserves its space in pieces. */
const ALERT_INTERVAL_MS = 1;
const ALERT_MS = 1_000;
/** Listing all processes takes far longer than reading the known ones. */
const SEARCH_INTERVAL_MS = 500;

interface MeteredProcess {
  readonly member: string;
  readonly parent: number;
  readonly bytes: WrittenBytes;
}

export class DiskMeter {
  readonly #findProcesses: () => ReadonlyMap<string, readonly number[]>;
  readonly #clock: Clock;
  readonly #signal: AbortSignal;
  readonly #startTicks = uptimeTicks();
  readonly #processes = new Map<number, MeteredProcess>();
  /** The corrections of each member's sum, for processes that ran before the meter, or have ended. */
  readonly #offsets = new Map<string, number>();
  #searchedMs = -Infinity;
  #alertUntilMs = -Infinity;

  /** Reads until `signal` is aborted. @param findProcesses returns the processes of each member */
  constructor(findProcesses: () => ReadonlyMap<string, readonly number[]>, clock: Clock, signal: AbortSignal) {
    this.#findProcesses = findProcesses;
    this.#clock = clock;
    this.#signal = signal;
    this.#poll();
  }

  /** Returns the bytes of each member since it was found. A member none of whose processes could be read is absent. */
  read(): Map<string, number> {
    this.#search();
    this.#update();
    const totals = new Map(this.#offsets);
    for (const { member, bytes } of this.#processes.values()) totals.set(member, (totals.get(member) ?? 0) + bytes.total);
    return totals;
  }

  #poll(): void {
    if (this.#signal.aborted) return;
    if (this.#clock.now() - this.#searchedMs >= SEARCH_INTERVAL_MS) this.#search();
    this.#update();
    const intervalMs = this.#clock.now() < this.#alertUntilMs ? ALERT_INTERVAL_MS : INTERVAL_MS;
    this.#clock.scheduleBackground(intervalMs, () => this.#poll());
  }

  #search(): void {
    this.#searchedMs = this.#clock.now();
    for (const [member, pids] of this.#findProcesses())
      for (const pid of pids) if (!this.#processes.has(pid)) this.#add(member, pid);
  }

  #add(member: string, pid: number): void {
    const stat = readProcessStat(pid);
    const bytes = new WrittenBytes(pid);
    if (stat === undefined || bytes.read() === undefined) return;
    this.#processes.set(pid, { member, parent: stat.parent, bytes });
    if (stat.startedTicks > this.#startTicks) return;
    this.#shift(member, -bytes.total);
    // Folios of a few pages inflate the count too, but stay within the bound that `hasExcess` tests.
    dropCachedFiles(pid);
  }

  #update(): void {
    for (const [pid, { member, parent, bytes }] of this.#processes) {
      if (bytes.read() === undefined) {
        this.#processes.delete(pid);
        // The kernel adds the bytes of a process that has ended to those of its parent.
        this.#shift(member, this.#processes.has(parent) && readProcessStat(parent)?.isZombie === false ? 0 : bytes.total);
      } else if (bytes.hasExcess) {
        dropCachedFiles(pid);
        this.#alertUntilMs = this.#clock.now() + ALERT_MS;
      }
    }
  }

  #shift(member: string, bytes: number): void {
    this.#offsets.set(member, (this.#offsets.get(member) ?? 0) + bytes);
  }
}
