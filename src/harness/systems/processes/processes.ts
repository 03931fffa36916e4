import { processesSchema, type ValidProcesses } from './options.ts';
import { offersOfLocalProcesses, type SystemKind } from '../system-kind.ts';
import { commonOptions, launchedServices, serviceFacts } from '../services/facts.ts';

export const processesKind: SystemKind<ValidProcesses> = {
  describes: 'system',
  kind: 'processes',
  summary: 'programs of any kind, started on this machine for the run',
  schema: processesSchema,
  facts(system) {
    const { network = 'links' } = system;
    const offers = {
      ...offersOfLocalProcesses(),
      ...(network === 'private' && { disconnecting: true as const }),
    };
    return { ...serviceFacts(system, offers), network, comesFrom: 'folder', needs: [] };
  },
  async launch(system, context) {
    const { launchSystem } = await import('./launch.ts');
    const { folder, dataFolder, tracing, seed } = context;
    const options = { ...commonOptions(context), system, folder, dataFolder, tracing, seed };
    return launchedServices(await launchSystem(options), system);
  },
};
