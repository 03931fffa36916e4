// Reads resource attributes from OpenTelemetry's environment variables.

import { OtelVariables, percentDecoded, type Warn, warnOnStandardError } from './otel-variables.ts';
import type { ResourceAttributes } from './readable-span.ts';

/** `service.name` of the harness, which runs the load. */
export const HARNESS_SERVICE = 'windtunnel';
/** `service.name` of a node of the reference system. */
export const NODE_SERVICE = 'windtunnel-node';

/**
 * OTEL_SERVICE_NAME and OTEL_RESOURCE_ATTRIBUTES override `service`, but not `identity`, by which
 * the harness tells its processes apart.
 * @param service default for `service.name`
 */
export function resourceFrom(
  environment: NodeJS.ProcessEnv,
  service: string,
  identity: ResourceAttributes = {},
  warn: Warn = warnOnStandardError,
): ResourceAttributes {
  const variables = new OtelVariables(environment, warn);
  const name = variables.text('OTEL_SERVICE_NAME');
  return {
    'service.name': service,
    ...attributesFrom(variables),
    ...(name !== undefined && { 'service.name': name }),
    ...identity,
  };
}

/** @param number index of the generator, from 0 */
export function generatorResource(harness: ResourceAttributes, number: number): ResourceAttributes {
  return { ...harness, 'service.instance.id': `g${number + 1}` };
}

export function isOfGenerator(resource: ResourceAttributes): boolean {
  return /^g\d+$/.test(String(resource['service.instance.id']));
}

/** Reads 'key=value,key=value'. By the specification, one bad entry discards all of them. */
function attributesFrom(variables: OtelVariables): ResourceAttributes {
  const entries: [string, string][] = [];
  for (const [at, pair] of (variables.text('OTEL_RESOURCE_ATTRIBUTES')?.split(',') ?? []).entries()) {
    if (pair.trim() === '') continue;
    const [key, value, ...rest] = pair.split('=').map((part) => percentDecoded(part.trim()));
    if (!key || value === undefined || rest.length > 0) {
      variables.warn(
        `OTEL_RESOURCE_ATTRIBUTES is ignored: entry ${at + 1} must be key=value, with ',', '=' and '%' written as %2C, %3D and %25`,
      );
      return {};
    }
    entries.push([key, value]);
  }
  return Object.fromEntries(entries);
}
