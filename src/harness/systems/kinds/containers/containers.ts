import { withPackage } from '../../../../runtime/optional-package.ts';
import { shareBuilds } from '../../docker/share-builds.ts';
import { containersSchema, type ValidContainers } from './options.ts';
import type { SystemKind } from '../../system-kind.ts';
import { commonOptions, launchedServices, serviceFacts, withoutLinks } from '../../services/facts.ts';

export const containersKind: SystemKind<ValidContainers> = {
  describes: 'system',
  kind: 'containers',
  summary: 'images, or containers made with Testcontainers, started for the run on a network of their own',
  schema: containersSchema,
  facts: (system) => ({ ...serviceFacts(system, { disconnecting: true }), needs: ['a Docker engine'] }),
  withoutLinks,
  shareBuilds,
  async launch(system, context) {
    const load = () => import('./system.ts');
    const { launchContainerSystem } = await withPackage('testcontainers', 'containers need', load);
    const { tracing, profiling, packetFaults, needsLinks = false, prefersLinks = false } = context;
    const own = { system, tracing, profiling, packetFaults, needsLinks, prefersLinks };
    const running = await launchContainerSystem({ ...commonOptions(system, context), ...own });
    return launchedServices(running, system);
  },
};
