// The parts that the outputs which send a script's metrics to a server share.

import { readFileSync } from 'node:fs';
import { errorMessage } from '../../../runtime/error-message.ts';
import { ExpectedError } from '../../../runtime/exit-code.ts';
import { shownUrl } from '../../../runtime/hidden-values.ts';
import { excerpt } from '../../../runtime/plain-text.ts';
import type { PushSettings } from '../../k6/push-settings.ts';

/** Time limit of one push. */
export const PUSH_TIMEOUT_MS = 5_000;
/** Limit for the tag sets of one metric. Further samples share one series, so that the totals stay right. */
export const MAX_SERIES = 2_000;
const MAX_REASON_LENGTH = 300;

export interface TlsOptions {
  readonly ca?: Buffer;
  readonly cert?: Buffer;
  readonly key?: Buffer;
  readonly rejectUnauthorized: boolean;
}

/** @throws ExpectedError if a file cannot be read */
export function readTlsOptions({ tlsFiles, skipsVerification }: PushSettings): TlsOptions {
  const read = (path: string): Buffer => {
    try {
      return readFileSync(path);
    } catch (error) {
      throw new ExpectedError(`--out cannot read ${path}: ${errorMessage(error)}. Name a file that exists and that you may read`);
    }
  };
  const files = Object.entries(tlsFiles).flatMap(([name, path]) => (path === undefined ? [] : [[name, read(path)] as const]));
  return { ...Object.fromEntries(files), rejectUnauthorized: !skipsVerification };
}

/** Counts the pushes to one address, and describes what the server lacks. */
export class PushTally {
  readonly #url: string;
  #sent = 0;
  #failed = 0;
  #reason: string | undefined;
  #hasLastFailed = false;
  #crowdedMetric: string | undefined;

  constructor(url: string) {
    this.#url = url;
  }

  /** @param reason why the push failed, if it did */
  count(reason: string | undefined): void {
    this.#sent++;
    this.#hasLastFailed = reason !== undefined;
    if (reason === undefined) return;
    this.#failed++;
    this.#reason = excerpt(reason, MAX_REASON_LENGTH);
  }

  noteOverflow(metric: string): void {
    this.#crowdedMetric ??= metric;
  }

  get notes(): string[] {
    const totals = this.#hasLastFailed ? 'so it lacks the totals' : 'but the last had all totals';
    return [
      ...(this.#failed === 0
        ? []
        : [`--out: ${this.#failed} of ${this.#sent} pushes to ${shownUrl(this.#url)} failed, ${totals}: ${this.#reason}`]),
      ...(this.#crowdedMetric === undefined
        ? []
        : [
            `--out: ${this.#crowdedMetric} has over ${MAX_SERIES} sets of tags, so the others share one series. Give similar requests one tag \`name\``,
          ]),
    ];
  }
}
