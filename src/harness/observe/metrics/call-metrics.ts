// Exposes the totals of the calls between services.

import { shortenStatement } from '../../../telemetry/statement-names.ts';
import { BATCH } from '../../links/call-report.ts';
import { type CallFigures, callKey } from '../../result/parts/calls.ts';
import type { MetricsSource } from './metrics-server.ts';
import type { Scrape } from './scraper.ts';
import type { SeriesReaders } from './series-readers.ts';

const PREFIX = 'distributed_dependency_';
const EXPOSED_LINE = new RegExp(`^(# [A-Z]+ )?${PREFIX}|^# EOF$|^$`);

/** Returns the scrape with only the metrics of calls. Undefined if it has none. */
export function onlyCallsScraped({ atMs, answer }: Scrape): Scrape | undefined {
  if ('problem' in answer) return undefined;
  const families = answer.families.filter(({ name, samples }) => name.startsWith(PREFIX) && samples.length > 0);
  return families.length === 0 ? undefined : { atMs, answer: { ...answer, families } };
}

/** Returns a source that exposes only the metrics of calls. */
export function onlyCallsExposed(source: MetricsSource): MetricsSource {
  return async (accept) => {
    const { contentType, text } = await source(accept);
    const lines = text.split('\n').filter((line) => EXPOSED_LINE.test(line));
    return { contentType, text: lines.join('\n') };
  };
}

export class CallMetrics {
  readonly #registry: SeriesReaders;
  readonly #latest = new Map<string, CallFigures>();

  constructor(registry: SeriesReaders) {
    this.#registry = registry;
  }

  update(totals: readonly CallFigures[]): void {
    for (const figures of totals) {
      if (!this.#latest.has(callKey(figures))) this.#register(figures);
      this.#latest.set(callKey(figures), figures);
    }
  }

  #register(first: CallFigures): void {
    const { from, to, kind, protocol, name, role } = first;
    const labels =
      kind === 'statement'
        ? { from, to, route: '', db_system_name: protocol, db_query_text: shortenStatement(name) }
        : { from, to, route: name, db_system_name: '', db_query_text: '' };
    const now = (): CallFigures => this.#latest.get(callKey(first)) ?? first;
    // A batch has only the time of its statements, which are counted themselves.
    if (!name.startsWith(BATCH)) this.#registry.collect('distributed_dependency_calls_total', labels, () => now().calls);
    this.#registry.collect('distributed_dependency_errors_total', labels, () => now().errors);
    if (role !== 'wait') this.#registry.collect('distributed_dependency_call_seconds_total', labels, () => now().totalMs / 1_000);
  }
}
