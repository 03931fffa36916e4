// Exposes the totals of the calls between services.

import { shortenStatement } from '../../../telemetry/statement-names.ts';
import { BATCH } from '../../links/call-report.ts';
import { type CallFigures, callKey } from '../../result/parts/calls.ts';
import type { SeriesReaders } from './series-readers.ts';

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
