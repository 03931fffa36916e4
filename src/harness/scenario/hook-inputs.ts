import type { FlowContext } from '../workloads/function/inputs.ts';

/** What `setup` gets. Its requests are not measured. */
export interface SetupContext extends Pick<FlowContext, 'http' | 'grpc' | 'address' | 'endpoints' | 'httpEndpoints'> {
  /** Aborted when `setupTimeout` is over. */
  readonly signal: FlowContext['signal'];
}

export interface TeardownContext extends SetupContext, Pick<FlowContext, 'setup'> {}
