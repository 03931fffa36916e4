// What a run knows about its k6 script, as plain data, and the samples that the script's users report.

import type { MetricKind } from '../result/parts/script.ts';
import type { ThresholdExpression } from '../options/threshold-expression.ts';
import type { SampleOutput } from './job-settings.ts';

export type Tags = Readonly<Record<string, string | number | boolean | undefined>>;

/** Merges tags, of which the later win, and writes their values as text. */
export function toTexts(...layers: readonly (Tags | undefined)[]): Record<string, string> {
  const texts: Record<string, string> = {};
  for (const tags of layers) for (const name in tags) if (tags[name] !== undefined) texts[name] = String(tags[name]);
  return texts;
}

/** The default time limit of a request in k6. */
export const SCRIPT_TIMEOUT_MS = 60_000;

/** The load of samples that belong to none, such as those of `setup`. */
export const OUTSIDE_LOADS = '';

/** The samples of one metric that have certain tags, such as 'http_req_duration{type:api}'. */
export interface Series extends MetricKind {
  /** The metric with its tags, as the script has written it. */
  readonly name: string;
  readonly metric: string;
  readonly tags: readonly (readonly [name: string, value: string])[];
}

export interface ScriptThreshold {
  /** The metric with its tags, as the script has written it. */
  readonly metric: string;
  readonly series: Series;
  readonly threshold: string;
  readonly expression: ThresholdExpression;
  readonly abortOnFail: boolean;
  readonly delayAbortEvalMs: number;
}

export interface ValidScript {
  /** The paths of the script and of the modules that it imports. */
  readonly files?: readonly string[];
  /** The names of the script's loads. */
  readonly loads: readonly string[];
  /** The tags that all samples of a load have, by its name or OUTSIDE_LOADS. */
  readonly tags: Readonly<Record<string, Tags>>;
  /** The series that thresholds or `handleSummary` read. No others are recorded. */
  readonly series: readonly Series[];
  readonly thresholds: readonly ScriptThreshold[];
  /** The statistics of trends that `handleSummary` gets, such as 'p(95)'. Undefined if the run does not call it. */
  readonly summaryStats: readonly string[] | undefined;
  /** The statistics that the screen shows, if the script has chosen them. */
  readonly columns: readonly string[] | undefined;
  readonly metrics: Readonly<Record<string, MetricKind>>;
  readonly outputs: readonly SampleOutput[];
  /**
   * Whether the script runs by itself. As in k6, an iteration may then outlast the test, and a late generator spoils no threshold
   * that has held.
   */
  readonly isAlone: boolean;
  /** The highest number of users that are active at once. */
  readonly maxUsers: number;
  /** Whether the script may draw random numbers that follow from the seed. */
  readonly drawsNumbers?: boolean;
  readonly notes: readonly string[];
  /** Variables to set before the script is loaded. Only the copies for agents and for the survey have them, because they may be secret. */
  readonly variables?: Readonly<Record<string, string | undefined>>;
}

/** Prefixes of the samples that belong to no series. The name of a metric cannot contain a colon. */
export const SAMPLE_PREFIX = {
  /** One check, with the path of its group. */
  check: 'check:',
  /** A tag that was probably meant by a series, in the form SERIES\nNAME:VALUE. */
  meant: 'meant:',
  /** A sentence for the notes of the run. */
  note: 'note:',
  /** The script has called `exec.test.abort`. */
  abort: 'abort:',
  /** The script has called `exec.test.fail`. */
  fail: 'fail:',
  /** The script has used something that Windtunnel lacks. */
  unsupported: 'unsupported:',
} as const;

/** How many of a generator's users have run the top-level code of the script. */
export interface PreparedUsers {
  readonly prepared: number;
  readonly total: number;
}
