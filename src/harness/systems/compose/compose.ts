import { withPackage } from '../../../runtime/optional-package.ts';
import { composeFileSchema, type ValidComposeFile } from './options.ts';
import { NO_PACKET_DELAY, type SystemKind } from '../system-kind.ts';
import { launchedExternal } from '../external/external.ts';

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
    lacks: {
      clock: cannot('it needs a program that lets its clock be set'),
      disk: cannot('it needs a program whose writes can be delayed or made to fail'),
      'data-folder': cannot('compose manages its volumes; containers({...}) recreates containers'),
      links: cannot('its services reach one another directly; containers({...}) puts links in between'),
      roles: cannot('the leader is unknown; containers({...}) has the function `role`'),
      containers: cannot('compose manages its networks; containers({...}) has one of its own'),
      'packet-filter': cannot('it needs Windtunnel nodes in containers, which have iptables'),
      'packet-delay': NO_PACKET_DELAY,
    },
    hasOurNodes: false,
    comesFrom: 'folder',
    needs: ['Docker Compose'],
  }),
  async launch(system, context) {
    const load = () => import('./launch.ts');
    const { launchComposeFile } = await withPackage('testcontainers', 'containers need', load);
    const { cluster, system: found } = await launchComposeFile({ ...context, system });
    return launchedExternal(cluster, found, context.askedFor);
  },
};
