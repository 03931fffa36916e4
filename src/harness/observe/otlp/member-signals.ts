// Receives the metrics and logs that members send by OTLP, and assigns them to their members.

import { join } from 'node:path';
import type { Clock } from '../../../runtime/clock.ts';
import { hideSecrets } from '../../../runtime/secrets.ts';
import { sum } from '../../../runtime/sum.ts';
import type { MemberLog } from '../logs/log-patterns.ts';
import { MAX_SAMPLES } from '../metrics/exposition.ts';
import type { Scrape } from '../metrics/scraper.ts';
import { LogFile } from '../../systems/members/log-file.ts';
import { MEMBER_ATTRIBUTE } from '../../systems/members/tracing-environment.ts';
import type { Member } from '../../systems/running-system.ts';
import type { Format } from './encoding.ts';
import { linesOf } from './log-lines.ts';
import { PushedMetrics } from './pushed-metrics.ts';
import { logsIn, metricsIn } from './requests.ts';

export interface MemberSignalsOptions {
  readonly members: readonly Member[];
  /** Folder to which the logs are written. */
  readonly folder: string;
  readonly clock: Clock;
  /** Called after each of a member's metrics requests, with the current values of all metrics that it has sent. */
  readonly onMetrics: (member: string, scrape: Scrape) => void;
  readonly onNote: (note: string) => void;
}

/** Limit for senders that are not members of the scenario, such as a service that was already running. */
const MAX_STRANGERS = 32;

export class MemberSignals {
  readonly #options: MemberSignalsOptions;
  readonly #metrics = new Map<string, PushedMetrics>();
  readonly #logs = new Map<string, MemberLog & { readonly file: LogFile }>();
  readonly #strangers = new Set<string>();
  #isClosed = false;

  constructor(options: MemberSignalsOptions) {
    this.#options = options;
  }

  get logs(): MemberLog[] {
    return [...this.#logs.values()];
  }

  /** @throws OtlpError */
  receive(signal: 'metrics' | 'logs', body: Buffer, format: Format): void {
    if (this.#isClosed) return;
    const atMs = this.#options.clock.wallTime();
    if (signal === 'logs')
      for (const { resource, items } of logsIn(body, format)) {
        const member = this.#memberOf(resource);
        if (member !== undefined)
          for (const line of items.flatMap((record) => linesOf(record, atMs))) this.#logOf(member).write(line);
      }
    else
      for (const batch of metricsIn(body, format)) {
        const member = this.#memberOf(batch.resource);
        if (member === undefined) continue;
        const metrics = this.#metrics.getOrInsertComputed(member, () => new PushedMetrics());
        metrics.add(batch, atMs);
        const families = metrics.families();
        const isTooMuch = sum(families, ({ samples }) => samples.length) > MAX_SAMPLES;
        this.#options.onMetrics(member, {
          atMs,
          answer: isTooMuch
            ? {
                problem: `the service sent more than ${MAX_SAMPLES} metric series, which is the limit. Leave ids out of attributes`,
              }
            : { families, tookMs: 0 },
        });
      }
  }

  /** Returns the members whose metrics are out of date: one of their processes sent metrics earlier, but none after `wallMs`. */
  behind(wallMs: number): string[] {
    return [...this.#metrics].flatMap(([member, metrics]) => (metrics.isBehind(wallMs) ? [member] : []));
  }

  /** Forgets a member's metrics, because its next process counts from 0. */
  exited(member: string): void {
    this.#metrics.delete(member);
  }

  /** Resolves when the logs are on disk. Never rejects. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await Promise.all([...this.#logs.values()].map(({ file }) => file.close()));
  }

  #memberOf(resource: ReadonlyMap<string, string>): string | undefined {
    const { members, onNote } = this.#options;
    const named = members.find(({ id }) => id === resource.get(MEMBER_ATTRIBUTE));
    if (named !== undefined) return named.id;
    // Remove unsafe characters, because the name becomes part of a file name.
    const name =
      hideSecrets(resource.get('service.name') ?? '')
        .replaceAll(/[^\w.-]+|^\./g, '_')
        .slice(0, 64) || 'unknown_service';
    if (this.#strangers.size < MAX_STRANGERS) this.#strangers.add(name);
    if (this.#strangers.has(name)) return name;
    onNote(
      `more than ${MAX_STRANGERS} services sent metrics or logs; those of the others were left out. Let only the services under test export to this run`,
    );
    return undefined;
  }

  #logOf(member: string): LogFile {
    let log = this.#logs.get(member);
    if (log === undefined) {
      const path = join(this.#options.folder, `${member}.otlp.log`);
      this.#logs.set(member, (log = { member, path, file: new LogFile(path, { onCut: this.#options.onNote }) }));
    }
    return log.file;
  }
}
