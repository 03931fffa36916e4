// The option `metricsPort`, for a service that serves its Prometheus metrics apart from its main port.

import type { z } from 'zod';

/** A further port of this name has the metrics, unless `metricsPort` names another. */
const DEFAULT_NAME = 'metrics';

interface WithPorts {
  readonly port?: number | undefined;
  /** Names of free ports, or numbers by name. */
  readonly ports?: readonly string[] | Readonly<Record<string, number>> | undefined;
  readonly metrics?: string | undefined;
  readonly metricsPort?: number | string | undefined;
}

/**
 * Returns the service with `metricsPort` as the name of one of its further `ports`, or without it if the main port has the
 * metrics. A number that `ports` lacks is added there, so that the port is published and reached like the others.
 */
export function nameMetricsPort<Service extends WithPorts>(service: Service, context: z.RefinementCtx): Service {
  const { port, ports = {}, metricsPort } = service;
  const numbers = isList(ports) ? {} : ports;
  const names = isList(ports) ? ports : Object.keys(ports);
  if (metricsPort === undefined) return names.includes(DEFAULT_NAME) ? { ...service, metricsPort: DEFAULT_NAME } : service;
  const metrics = service.metrics ?? '/metrics';
  if (metricsPort === port) return { ...service, metrics, metricsPort: undefined };
  const known = names.find((name) => name === metricsPort || numbers[name] === metricsPort);
  if (known !== undefined) return { ...service, metrics, metricsPort: known };
  if (typeof metricsPort === 'number' && names.length === Object.keys(numbers).length) {
    const name = `${DEFAULT_NAME}-${metricsPort}`;
    return { ...service, metrics, metricsPort: name, ports: { ...numbers, [name]: metricsPort } };
  }
  const message =
    names.length === 0
      ? `the service has no port '${metricsPort}': give its number, or add that name to \`ports\``
      : `must be one of the service's \`ports\`: ${names.join(', ')}`;
  context.addIssue({ code: 'custom', path: ['metricsPort'], message, input: metricsPort });
  return service;
}

function isList(ports: WithPorts['ports']): ports is readonly string[] {
  return Array.isArray(ports);
}
