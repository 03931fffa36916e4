// Builds a member's environment: the harness's variables, overridden by the compose file's, then by the scenario's.

import { escaped } from '../../docker/mount-parts.ts';
import { tracingEnvironment, withMemberName } from '../../members/tracing-environment.ts';
import type { ModelService } from './model.ts';
import type { ServiceOutline } from './outline.ts';

const ENDPOINT = /^OTEL_EXPORTER_OTLP_(TRACES_)?ENDPOINT$/;

/**
 * Sets the variables of `service`. Returns the name of a variable that sends its spans to another collector, if any.
 * @param receiver the harness's OTLP address, as the member reaches it. Undefined if nothing is traced.
 */
export function setVariables(
  service: ModelService,
  member: string,
  { name, settings: { env = {} } }: ServiceOutline,
  receiver: string | undefined,
): string | undefined {
  const given = Object.entries(env).map(([variable, value]) => [variable, value === undefined ? value : escaped(String(value))]);
  const all = Object.entries({ ...service.environment, ...Object.fromEntries(given) } as Record<string, unknown>);
  // Drop empty OTEL_ variables, which an SDK would ignore. Compose prints null for a variable that has no value.
  const own = all.filter(([variable, value]) => value !== undefined && !(variable.startsWith('OTEL_') && (value ?? '') === ''));
  const elsewhere = own.find(([variable]) => ENDPOINT.test(variable))?.[0];
  service.environment = Object.fromEntries(own);
  if (receiver === undefined) return undefined;
  // If the service sends spans to another collector, add no tracing variables. The harness's protocol and sampler may not suit
  // that collector.
  if (elsewhere !== undefined) return elsewhere;
  const ours = Object.entries(tracingEnvironment(name, receiver)).map(([variable, value]) => [variable, escaped(value)]);
  service.environment = withMemberName({ ...Object.fromEntries(ours), ...service.environment } as Record<string, string>, member);
  return undefined;
}
