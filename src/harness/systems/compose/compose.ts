import { withPackage } from '../../../runtime/optional-package.ts';
import { composeFileSchema, type ValidComposeFile } from './options.ts';
import type { SystemKind } from '../system-kind.ts';
import { metricsAt } from '../found/metrics-paths.ts';

const cannot = (reason: string) => `is not available with compose-file: ${reason}`;

export const composeFileKind: SystemKind<ValidComposeFile> = {
  describes: 'system',
  kind: 'compose-file',
  summary: 'the services of a compose file, made with compose(FILE, ...) and started for the run',
  schema: composeFileSchema,
  facts: ({ services }) => ({
    name: 'compose-file',
    isLaunched: true,
    members: Object.keys(services).map((id) => ({ id, service: id, hasRoles: false })),
    services: Object.keys(services),
    offers: {
      processes: true,
      pausing: true,
      data: cannot('compose manages its volumes; containers({...}) recreates containers'),
      network: cannot('its services reach one another directly; containers({...}) puts links in between'),
      roles: cannot('the leader is unknown; containers({...}) has the function `role`'),
      disconnecting: cannot('compose manages its networks; containers({...}) has one of its own'),
    },
    comesFrom: 'folder',
    needs: ['Docker Compose'],
  }),
  async launch(system, context) {
    const load = () => import('./launch.ts');
    const { launchComposeFile } = await withPackage('testcontainers', 'containers need', load);
    const { running, members } = await launchComposeFile({ ...context, system });
    const services = Object.fromEntries(members.map(({ name, address }) => [name, [address]]));
    const endpoints = members.slice(-1).map(({ address }) => address);
    return {
      system: running,
      metrics: metricsAt({ members, httpEndpoints: endpoints, metrics: system.metrics }, context.askedFor),
      addresses: { endpoints, httpEndpoints: endpoints, names: endpoints, services },
    };
  },
};
