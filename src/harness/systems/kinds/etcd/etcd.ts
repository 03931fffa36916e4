import { z } from 'zod';
import { deferred } from '../../../../runtime/deferred.ts';
import { options, text } from '../../../options/options.ts';
import { offersOfLocalProcesses, type SystemKind } from '../../system-kind.ts';
import { alikeMembers, launchedAlike, launchedWithLinks, offersOfAlike, LINKED } from '../../members/alike-members.ts';

export interface EtcdOptions {
  /** Number of members, 1 to 9. Default 3. */
  readonly nodes?: number;
  /** Whether traffic goes through links, which network faults need. Default true. */
  readonly links?: boolean;
  /** Path or name of the program. Default 'etcd', looked up on PATH. */
  readonly binary?: string;
}

export interface Etcd extends EtcdOptions {
  readonly kind: 'etcd';
}

/**
 * Starts an etcd v3 cluster with etcd's default settings. Every checked workload has a built-in client for it, except `log` and
 * `lock`.
 * @example
 * ```ts
 * import { etcd } from '@windtunnel/harness/scenario';
 * const system = etcd({ nodes: 5 });
 * ```
 */
export function etcd(system: EtcdOptions = {}): Etcd {
  return { ...system, kind: 'etcd' };
}

const schema = deferred(() => options({ kind: z.literal('etcd'), ...LINKED, binary: text('a program').default('etcd') }));

export const etcdKind: SystemKind<z.output<typeof schema>> = {
  describes: 'system',
  kind: 'etcd',
  summary: "an etcd v3 cluster with etcd's own defaults, as processes",
  schema,
  facts: (system) => ({
    ...alikeMembers(system, 'etcd'),
    name: 'etcd',
    isLaunched: true,
    offers: {
      ...offersOfAlike(system),
      ...offersOfLocalProcesses(),
      data: 'is not available with etcd: an etcd member that lost its data cannot rejoin; it would have to be removed and replaced. Use the fault crash instead',
      clocks: 'is not available with etcd: it needs a Windtunnel node, whose clock can be set. Remove the fault',
      disks: 'is not available with etcd: it needs a Windtunnel node, whose log can be delayed or made to fail. Remove the fault',
    },
    store: { protocol: 'etcd', warmUp: true },
    needs: [`etcd (${system.binary})`],
  }),
  async launch(system, context) {
    const { launchEtcd } = await import('./launch.ts');
    return launchedAlike(await launchEtcd({ ...context, ...launchedWithLinks(system, context), binary: system.binary }));
  },
};
