// Decides how a run traces, from the user's choices and OpenTelemetry's environment variables.

import { OtelVariables, otlpSettingsOf, sampledShareOf, type Warn } from '../../../telemetry/otel-variables.ts';
import { HARNESS_SERVICE, resourceFrom } from '../../../telemetry/resource.ts';
import type { TraceDestination } from '../../../telemetry/trace-destination.ts';
import type { TraceOptions } from '../run-options.ts';

export const DEFAULT_SAMPLE = 0.01;

export interface TraceChoices extends Pick<TraceOptions, 'page' | 'receive' | 'readFrom'> {
  readonly destination: TraceDestination | 'off' | undefined;
  /** Whether the user chose the destination for this run. If so, it gets the slowest requests even if nothing is sampled. */
  readonly isChosen?: boolean;
  /** Share of the requests to sample. Default: that of OTEL_TRACES_SAMPLER, or `DEFAULT_SAMPLE`. */
  readonly sample?: number | undefined;
}

/** Completes the choices from the environment. Returns undefined if nothing is to be traced. */
export function resolveTraceOptions(choices: TraceChoices, environment: NodeJS.ProcessEnv, warn: Warn): TraceOptions | undefined {
  const { destination, isChosen = false, sample, ...rest } = choices;
  if (destination === 'off') return undefined;
  const resource = resourceFrom(environment, HARNESS_SERVICE, {}, warn);
  const unsent = { destination: undefined, sample: 0, resource, ...rest };
  if (destination === undefined) return unsent;
  const variables = new OtelVariables(environment, warn);
  // Read the OTEL_ variables now only to print their warnings. Every thread that exports spans reads them again.
  if (destination.kind === 'otlp') otlpSettingsOf(variables);
  const share = sample ?? sampledShareOf(variables) ?? DEFAULT_SAMPLE;
  return share === 0 && !isChosen ? unsent : { destination, sample: share, resource, ...rest };
}
