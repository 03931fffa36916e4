import { z } from 'zod';
import { integer, options, text } from '../scenario/options.ts';

export interface ComposeFile {
  readonly kind: 'compose-file';
  readonly file: string;
  readonly services: Readonly<Record<string, number>>;
}

/**
 * The services of a compose file, started for the run and then removed with their volumes. Needs
 * `docker compose` or docker-compose.
 * @param file path, relative to the folder of the scenario file
 * @param services port of each service inside its container. Requests by path go to the last one.
 * Other services of the file run too.
 */
export function compose(file: string, services: Readonly<Record<string, number>>): ComposeFile {
  return { kind: 'compose-file', file, services };
}

const PORTS = 'must be an object with the port of each service, such as { api: 8080 }';

export const composeFileSchema = options({
  kind: z.literal('compose-file'),
  file: text('the path of a compose file'),
  services: z
    .record(z.string(), integer(1, 65_535), PORTS)
    .refine((services) => Object.keys(services).length > 0, `${PORTS}, with at least one`),
});

export type ValidComposeFile = z.output<typeof composeFileSchema>;
