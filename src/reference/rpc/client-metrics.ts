// Prometheus metrics of the smart client: retries, and the breaker and pool of every node.

import type { DistributedMetrics } from '../../telemetry/metrics.ts';
import type { BreakerListener } from '../breaker/state.ts';
import { PoolMeter } from '../pool/pool-metrics.ts';
import type { RetryBudget } from '../retry/retry-budget.ts';

export interface ClientMetricsOptions {
  readonly registry: DistributedMetrics;
  /** Returns a node's name for labels. Default: its address. */
  readonly nameOf?: (endpoint: string) => string;
}

export class ClientMetrics {
  readonly #registry: DistributedMetrics;
  readonly #nameOf: (endpoint: string) => string;
  readonly #stopBudget: () => void;

  constructor({ registry, nameOf = (endpoint) => endpoint }: ClientMetricsOptions, budget: RetryBudget) {
    this.#registry = registry;
    this.#nameOf = nameOf;
    for (const operation of ['read', 'write']) {
      registry.show('distributed_retry_attempts_total', { operation });
      registry.show('distributed_retry_budget_exhausted_total', { operation });
    }
    this.#stopBudget = registry.collect('distributed_retry_budget_tokens', {}, () => budget.tokens);
  }

  retried(operation: 'read' | 'write'): void {
    this.#registry.inc('distributed_retry_attempts_total', { operation });
  }

  budgetExhausted(operation: 'read' | 'write'): void {
    this.#registry.inc('distributed_retry_budget_exhausted_total', { operation });
  }

  endpoint(address: string): EndpointMeter {
    return new EndpointMeter(this.#registry, this.#nameOf(address));
  }

  close(): void {
    this.#stopBudget();
  }
}

export class EndpointMeter {
  readonly pool: PoolMeter;
  readonly #registry: DistributedMetrics;
  readonly #breaker: string;

  constructor(registry: DistributedMetrics, name: string) {
    this.#registry = registry;
    this.#breaker = name;
    this.pool = new PoolMeter(registry, `sessions ${name}`);
    registry.setState('distributed_breaker_state', { breaker: name }, 'closed');
    registry.show('distributed_breaker_rejected_total', { breaker: name });
    registry.show('distributed_breaker_transitions_total', { breaker: name });
  }

  readonly breakerListener: BreakerListener = {
    stateChanged: ({ kind }) => {
      this.#registry.inc('distributed_breaker_transitions_total', { breaker: this.#breaker, to: kind });
      this.#registry.setState('distributed_breaker_state', { breaker: this.#breaker }, kind);
    },
    rejected: () => this.#registry.inc('distributed_breaker_rejected_total', { breaker: this.#breaker }),
  };
}
