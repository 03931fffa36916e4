import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { ClientModules, LaunchContext } from '../../system-kind.ts';

/** Finds the client that belongs to the nodes, if they come from another commit. */
export function findClientModules({ program, onNote }: Pick<LaunchContext, 'program' | 'onNote'>): ClientModules | undefined {
  if (program === undefined) return undefined;
  const source = join(program, '../../src');
  const modules = {
    client: join(source, 'reference/rpc/client.ts'),
    context: join(source, 'telemetry/current-context.ts'),
    metrics: join(source, 'telemetry/metrics.ts'),
  };
  const missing = Object.values(modules).find((path) => !existsSync(path));
  if (missing === undefined) return modules;
  onNote?.(
    `${missing} does not exist, so that commit's nodes get the checkout's client. Changes of the client are not compared.`,
  );
  return undefined;
}
