// Adds real time to the graph: a transaction that returned before another was called precedes it.

import { IntList } from '../int-list.ts';
import type { TransactionData } from './data.ts';
import { ONWARD, REAL_TIME, type DependencyGraph } from './dependency-graph.ts';
import type { TransactionSink } from './sink.ts';

/**
 * Adds the real-time order as a chain of helper nodes, from transactions that returned to those called later. The cost is linear.
 */
export function connectRealTime(graph: DependencyGraph, transactions: TransactionSink, data: TransactionData): void {
  // For each position in the history: transaction + 1 for a call, -transaction - 1 for a return.
  const events = new IntList();
  const note = (position: number, what: number) => {
    while (events.length <= position) events.push(0);
    events.set(position, what);
  };
  for (let transaction = 0; transaction < transactions.size; transaction++) {
    const { calledAt, returnedAt, outcome } = transactions.at(transaction);
    if (data.tookPlace(transaction)) note(calledAt, transaction + 1);
    if (outcome === 'ok' && Number.isFinite(returnedAt)) note(returnedAt, -transaction - 1);
  }
  let moment = -1;
  let returned: number[] = [];
  for (const event of events.view()) {
    if (event < 0) returned.push(-event - 1);
    if (event <= 0) continue;
    if (returned.length > 0) {
      const next = graph.addNode();
      if (moment >= 0) graph.addEdge(moment, next, ONWARD);
      for (const transaction of returned) graph.addEdge(transaction, next, REAL_TIME);
      moment = next;
      returned = [];
    }
    if (moment >= 0) graph.addEdge(moment, event - 1, ONWARD);
  }
}
