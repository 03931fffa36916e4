import type { FlowContext } from '../workloads/function/inputs.ts';

/** The argument of `setup`. Requests made with it are not measured. */
export interface SetupContext extends Pick<FlowContext, 'http' | 'grpc' | 'address' | 'endpoints' | 'httpEndpoints'> {
  /** Aborted when `setupTimeout` is over. */
  readonly signal: FlowContext['signal'];
}

export interface TeardownContext extends SetupContext, Pick<FlowContext, 'setup'> {}
