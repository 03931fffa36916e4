// Reads resource attributes from OpenTelemetry's environment variables.

import type { ResourceAttributes } from './readable-span.ts';

/** OTEL_RESOURCE_ATTRIBUTES is malformed. */
export class ResourceError extends Error {
  override readonly name = 'ResourceError';
}

/** `service.name` of the harness, which runs the load. */
export const HARNESS_SERVICE = 'windtunnel';
/** `service.name` of a node of the reference system. */
export const NODE_SERVICE = 'windtunnel-node';

/**
 * OTEL_SERVICE_NAME and OTEL_RESOURCE_ATTRIBUTES override `service`, but not `identity`, by which
 * the harness tells its processes apart.
 * @param service default for `service.name`
 * @throws ResourceError
 */
export function resourceFrom(
  environment: NodeJS.ProcessEnv,
  service: string,
  identity: ResourceAttributes = {},
): ResourceAttributes {
  const name = environment['OTEL_SERVICE_NAME'];
  return {
    'service.name': service,
    ...attributesFrom(environment['OTEL_RESOURCE_ATTRIBUTES'] ?? ''),
    ...(name !== undefined && name !== '' && { 'service.name': name }),
    ...identity,
  };
}

/** @param number index of the generator, from 0 */
export function generatorResource(harness: ResourceAttributes, number: number): ResourceAttributes {
  return { ...harness, 'service.instance.id': `g${number + 1}` };
}

/** Reads 'key=value,key=value', with ',' and '=' written as %2C and %3D. */
function attributesFrom(text: string): ResourceAttributes {
  if (text.trim() === '') return {};
  return Object.fromEntries(
    text.split(',').map((pair) => {
      const [, key, value] = /^\s*([^=\s]+)\s*=\s*([^=]*?)\s*$/.exec(pair) ?? [];
      try {
        if (key !== undefined && value !== undefined) return [decodeURIComponent(key), decodeURIComponent(value)];
      } catch {
        // Malformed percent-encoding.
      }
      throw new ResourceError(
        `OTEL_RESOURCE_ATTRIBUTES has '${pair}', which is not key=value with ',' and '=' written as %2C and %3D`,
      );
    }),
  );
}
