import { z } from 'zod';
import { integer, options, text } from '../../options/options.ts';
import { type MetricsPaths, metricsPaths, strangersIn } from '../found/metrics-paths.ts';

export interface ComposeFile {
  readonly kind: 'compose-file';
  readonly file: string;
  readonly services: Readonly<Record<string, number>>;
  /** Where to read Prometheus metrics. Default: nowhere, unless a threshold needs them. */
  readonly metrics?: MetricsPaths;
}

/**
 * The services of a compose file, started for the run and then removed with their volumes. They
 * get volumes and networks of their own, and copies of the folders that they may write to. Needs
 * `docker compose` or docker-compose.
 * @param file path, relative to the folder of the scenario file
 * @param services port of each service inside its container. Requests by path go to the last one.
 * Other services of the file run too.
 * @example
 * ```ts
 * import { compose } from '@windtunnel/harness/scenario';
 * const system = compose('docker-compose.yml', { postgres: 5432, api: 8080 });
 * ```
 */
export function compose(
  file: string,
  services: Readonly<Record<string, number>>,
  more: Pick<ComposeFile, 'metrics'> = {},
): ComposeFile {
  return { ...more, kind: 'compose-file', file, services };
}

const PORTS = 'must be an object with the port of each service, such as { api: 8080 }';

export const composeFileSchema = options({
  kind: z.literal('compose-file'),
  file: text('the path of a compose file'),
  services: z
    .record(z.string(), integer(1, 65_535), PORTS)
    .refine((services) => Object.keys(services).length > 0, `${PORTS}, with at least one`),
  metrics: metricsPaths(),
}).superRefine(({ metrics, services }, context) => {
  for (const name of strangersIn(metrics, services))
    context.addIssue({ code: 'custom', path: ['metrics', name], message: 'is not among the services' });
});

export type ValidComposeFile = z.output<typeof composeFileSchema>;
