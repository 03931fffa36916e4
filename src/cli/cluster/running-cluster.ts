// Finds a command's cluster: the one that `cluster up` started here, or one given by its nodes.

import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { ClientAccess } from '../../runtime/grpc-access.ts';
import { type AccessFiles, readAccess } from '../../reference/rpc/access-files.ts';
import { type Invocation, type OptionSpec, text, type TextSpec } from '../command.ts';
import { jsonObjectIn } from '../../runtime/attempt.ts';
import { UsageError } from '../../runtime/exit-code.ts';

/** File in the data folder in which `cluster up` records the addresses. */
export const ENDPOINTS_FILE = 'endpoints.json';
export const DEFAULT_DATA_FOLDER = '.windtunnel';

/** Content of ENDPOINTS_FILE. */
export interface RunningCluster {
  readonly nodes: readonly { readonly endpoint: string }[];
  readonly pid: number;
  /** Paths of the CA certificate and the token. Present only if the cluster uses TLS. */
  readonly access?: AccessFiles | undefined;
}

export const ACCESS_OPTIONS = {
  endpoints: {
    short: 'e',
    placeholder: 'LIST',
    description: 'host:port of some nodes, separated by commas',
    defaultText: 'the cluster that `cluster up` started here',
  },
  ca: {
    placeholder: 'FILE',
    description: 'authority (PEM) that signed the certificates of the nodes; turns TLS on',
  },
  'token-file': { placeholder: 'FILE', description: 'token that the nodes ask for' },
} as const satisfies Record<string, OptionSpec>;

/** Reads ACCESS_OPTIONS and `--data`. @throws UsageError, AccessFileError */
export async function clusterOf(
  invocation: Invocation<typeof ACCESS_OPTIONS & { data: TextSpec }>,
): Promise<ClientAccess & { readonly endpoints: readonly string[] }> {
  const listed = text(invocation, 'endpoints')?.split(',');
  const malformed = listed?.find((endpoint) => !/^.+:\d+$/.test(endpoint));
  if (malformed !== undefined) throw new UsageError(`--endpoints takes host:port,host:port,..., not '${malformed}'`);
  const running = listed ? undefined : await runningCluster(text(invocation, 'data') ?? DEFAULT_DATA_FOLDER);
  const access = await readAccess({
    ca: text(invocation, 'ca') ?? running?.access?.ca,
    tokenFile: text(invocation, 'token-file') ?? running?.access?.tokenFile,
  });
  return { endpoints: listed ?? running?.nodes.map((node) => node.endpoint) ?? [], ...access };
}

async function runningCluster(data: string): Promise<RunningCluster> {
  const path = join(data, ENDPOINTS_FILE);
  const file = await readFile(path, 'utf8').catch(() => undefined);
  if (file === undefined) {
    throw new UsageError(
      `no cluster is running here (${path} is missing); start one with 'npx --no-install windtunnel cluster up', or name one with --data or --endpoints`,
    );
  }
  const cluster = jsonObjectIn(file);
  if (!Array.isArray(cluster?.['nodes']))
    throw new UsageError(
      `${path} is damaged: start the cluster again, which writes that file, or name its nodes with --endpoints`,
    );
  return cluster as unknown as RunningCluster;
}
