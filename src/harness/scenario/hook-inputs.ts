import type { FlowContext } from '../workloads/function/inputs.ts';

/** The object that the scenario's `setup` function receives. Requests that `setup` sends are left out of the statistics. */
export interface SetupContext extends Pick<FlowContext, 'http' | 'grpc' | 'address' | 'endpoints' | 'httpEndpoints'> {
  /** Aborted when `setupTimeout` is over. */
  readonly signal: FlowContext['signal'];
}

export interface TeardownContext extends SetupContext, Pick<FlowContext, 'setup'> {}

/** The object that the scenario's `verify` function receives. */
export interface VerifyContext extends TeardownContext {
  /** Records whether a rule holds, and returns that. `details` is text or data for the report. */
  readonly check: (name: string, holds: unknown, details?: unknown) => boolean;
  /** Returns the values that flows have passed to `acknowledge` under this name, in all generators and agents. Throws if there are none. */
  // oxlint-disable-next-line typescript/no-explicit-any -- only the flow knows what they are.
  readonly acknowledged: (name: string) => any[];
  /** Returns how often a request, step or operation with this name has succeeded, such as 'POST /orders'. */
  readonly succeeded: (name: string) => number;
}
