// A row of figures as reports show it, and the words for what the rows count.

import type { Headline, ScenarioResult } from '../../../result/schema.ts';
import { workloadKind, workloadKinds } from '../../../workloads/registry.ts';

/** The operation name under which results count the iterations of a flow. */
export const FLOW_NAME = 'function';

/** The counts, the rate and the response times of a request, or of a group of requests. */
export interface FigureRow extends Omit<Headline, 'phase' | 'okPerSecond'> {
  readonly kind: 'total' | 'iteration' | 'load' | 'request' | 'step';
  /** The text for the first column. */
  readonly label: string;
  /** The name in the result. Undefined for totals. */
  readonly name?: string | undefined;
  /** How many ended per second. */
  readonly perSecond: number;
  /** The statistics that a k6 script has chosen as columns. */
  readonly chosen?: Readonly<Record<string, number>> | undefined;
  readonly mean?: number | undefined;
}

/** Whether requests were made inside operations, as flows make them. Each such operation is an iteration. */
export function hasFlows({ steps = [] }: Pick<ScenarioResult, 'steps'>): boolean {
  return steps.some(({ isRequest }) => isRequest);
}

/** Returns the word for what `totals`, `headline` and `timeline` count. */
export function operationNoun({ subjects = [] }: Pick<ScenarioResult, 'subjects'>): 'iteration' | 'operation' {
  return subjects.some(({ kind }) => kind === 'iteration') ? 'iteration' : 'operation';
}

/** Returns the word for what the first row of figures counts. */
export function subjectNoun(scenario: ScenarioResult): 'request' | 'iteration' | 'operation' {
  const loads = Object.values((scenario.configuration['loads'] ?? {}) as Record<string, { workload?: { kind?: string } }>);
  // The engine autocannon sends requests without measuring the network.
  const isRequest = (kind = ''): boolean => workloadKinds.has(kind) && workloadKind(kind).requestSpan !== undefined;
  const hasRequests = scenario.network !== undefined || loads.some(({ workload }) => isRequest(workload?.kind));
  return hasRequests ? 'request' : operationNoun(scenario);
}

/** Returns the heading of the rows' rates. */
export function rateHead(scenario: ScenarioResult): string {
  return { request: 'req/s', iteration: 'iter/s', operation: 'ops/s' }[subjectNoun(scenario)];
}
