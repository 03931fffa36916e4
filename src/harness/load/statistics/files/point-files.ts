// Writes every sample of a k6 script, in the formats of k6's outputs `json` and `csv`.

import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { gzipSync } from 'node:zlib';
import { errorMessage } from '../../../../runtime/error-message.ts';
import { ExpectedError } from '../../../../runtime/exit-code.ts';
import type { FileOutput } from '../../../k6/job-settings.ts';
import type { ValidScript } from '../../../k6/valid-script.ts';
import type { Point } from '../../../workloads/measures.ts';
import type { PointOutput } from './point-output.ts';
import { csvCell } from './request-log.ts';

/** The tags with a column of their own: k6's default system tags. */
const COLUMNS =
  'check error error_code expected_response group method name proto scenario service status subproto tls_version url'.split(' ');

interface PointFormat {
  readonly head: string;
  formatTags(tags: Point[3]): string;
  formatLine(point: Point, tags: string): string;
}

function jsonFormat({ metrics, thresholds }: ValidScript): PointFormat {
  const declared = new Set<string>();
  const declare = (metric: string): string => {
    declared.add(metric);
    const own = thresholds.filter((each) => each.metric === metric).map(({ threshold }) => threshold);
    return `${JSON.stringify({ type: 'Metric', data: { name: metric, ...metrics[metric], tainted: null, thresholds: own, submetrics: null }, metric })}\n`;
  };
  return {
    head: '',
    formatTags: (tags) => JSON.stringify(tags),
    formatLine: ([metric, wallMs, value], tags) =>
      `${declared.has(metric) ? '' : declare(metric)}{"type":"Point","data":{"time":"${formatTime(wallMs, 'rfc3339_nano')}","value":${value},"tags":${tags}},"metric":${JSON.stringify(metric)}}\n`,
  };
}

function csvFormat({ timeFormat }: FileOutput): PointFormat {
  return {
    head: `metric_name,timestamp,metric_value,${COLUMNS.join()},extra_tags\n`,
    formatTags(tags) {
      const extra = Object.entries(tags).flatMap(([name, value]) => (COLUMNS.includes(name) ? [] : `${name}=${value}`));
      return [...COLUMNS.map((name) => tags[name]), extra.join('&')].map(csvCell).join();
    },
    formatLine: ([metric, wallMs, value], tags) =>
      `${csvCell(metric)},${formatTime(wallMs, timeFormat)},${value.toFixed(6)},${tags}\n`,
  };
}

function formatTime(wallMs: number, format: FileOutput['timeFormat']): string {
  if (format === 'rfc3339_nano') return new Date(wallMs).toISOString();
  if (format === 'rfc3339') return new Date(wallMs).toISOString().replace(/\.\d+/, '');
  if (format === 'unix_nano') return `${Math.floor(wallMs * 1_000)}000`;
  return String(Math.floor(wallMs * { unix: 0.001, unix_milli: 1, unix_micro: 1_000 }[format]));
}

export class PointFile implements PointOutput {
  /** Why the file is incomplete. The run goes on without it. */
  problem: string | undefined;
  readonly #path: string;
  readonly #format: PointFormat;
  readonly #print: (text: string) => void;

  /**
   * @param print writes lines to standard output
   * @throws ExpectedError if the file cannot be written
   */
  constructor(output: FileOutput, script: ValidScript, print: (text: string) => void) {
    this.#path = output.path;
    this.#print = print;
    this.#format = output.format === 'json' ? jsonFormat(script) : csvFormat(output);
    this.#write(this.#format.head, 'w');
    if (this.problem !== undefined) throw new ExpectedError(this.problem);
  }

  add(points: readonly Point[]): void {
    let tags = '';
    const lines = points.map((point, at) => {
      if (point[3] !== points[at - 1]?.[3]) tags = this.#format.formatTags(point[3]);
      return this.#format.formatLine(point, tags);
    });
    if (this.problem === undefined) this.#write(lines.join(''), 'a');
  }

  notes(): string[] {
    return this.problem === undefined ? [] : [this.problem];
  }

  #write(text: string, flag: 'w' | 'a'): void {
    const path = this.#path;
    if (path === '-') return text === '' ? undefined : this.#print(text.slice(0, -1));
    try {
      if (flag === 'w') mkdirSync(dirname(path), { recursive: true });
      // A gzip file may consist of many members, so it is whole after every write.
      writeFileSync(path, path.endsWith('.gz') ? gzipSync(text) : text, { flag });
    } catch (error) {
      this.problem = `--out cannot write ${path}: ${errorMessage(error)}`;
    }
  }
}
