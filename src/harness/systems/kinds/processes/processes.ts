import { resolve } from 'node:path';
import { shareWithTree } from '../../../../runtime/tree-programs.ts';
import { processesSchema, type ValidProcesses } from './options.ts';
import { offersOfLocalProcesses, type SystemKind } from '../../system-kind.ts';
import { definition } from '../../services/options.ts';
import { commonOptions, launchedServices, serviceFacts, withoutLinks } from '../../services/facts.ts';

const OFFERS_OF_DISKS = { disks: true, simulatedDisks: true, files: true } as const;

function canRunTwice({ network, services }: ValidProcesses): true | string {
  if (network === 'private') return 'its system has a private network';
  const hasFixedPort = services.some(({ [definition]: { port, ports } }) => port !== undefined || !Array.isArray(ports));
  return hasFixedPort ? 'its system has a fixed port' : true;
}

export const processesKind: SystemKind<ValidProcesses> = {
  describes: 'system',
  kind: 'processes',
  summary: 'programs of any kind, started on this machine for the run',
  schema: processesSchema,
  facts(system) {
    const { network = 'links' } = system;
    const offers = {
      ...offersOfLocalProcesses(),
      ...OFFERS_OF_DISKS,
      membership: true as const,
      ...(network === 'private' && { disconnecting: true as const }),
    };
    return { ...serviceFacts(system, offers), network, comesFrom: 'folder', needs: [] };
  },
  canRunTwice,
  describePrograms({ services }, folder) {
    const all = services.map((service) => service[definition]);
    const commands = all.flatMap(({ prepare, command }) => [prepare ?? '', command].map(String)).join(' ');
    return {
      commands: commands.replaceAll('process.execPath', 'node'),
      folders: all.map(({ cwd }) => resolve(folder, typeof cwd === 'string' ? cwd : '.')),
      runsIn: 'host',
    };
  },
  // Each run with a private network has namespaces of its own.
  sharedBetweenRuns: (system) =>
    system.network === 'private' || canRunTwice(system) === true ? undefined : 'the system has a fixed port',
  // A private network has no links to leave out.
  withoutLinks: (system) => (system.network === 'private' ? system : withoutLinks(system)),
  async launch(system, context) {
    const { launchSystem } = await import('./launch.ts');
    const { folder, dataFolder, tracing, profiling, seed } = context;
    await shareWithTree(folder, profiling === undefined ? [dataFolder] : [dataFolder, profiling.folder]);
    const diskModel = context.simulatesDisks === true ? (system.diskModel ?? 'ext4') : undefined;
    const options = { ...commonOptions(system, context), system, folder, dataFolder, tracing, profiling, seed, diskModel };
    return launchedServices(await launchSystem(options), system);
  },
};
