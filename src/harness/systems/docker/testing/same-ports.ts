// Starts two systems that choose the same ports. With a remote engine, these are free here and taken
// there. Prints the endpoints of both as JSON. Arguments: 'containers' or 'reference', an image, and
// a folder for logs.

import { systemClock } from '../../../../runtime/clock.ts';
import { Random } from '../../../../runtime/random.ts';
import { containers, containersSchema } from '../../kinds/containers/options.ts';
import { launchContainerSystem } from '../../kinds/containers/system.ts';
import { launchContainers } from '../../kinds/reference/in-containers.ts';

const [kind, image = '', logFolder = ''] = process.argv.slice(2);
const command = ['node', '-e', `require('node:http').createServer().listen(80)`];

function launch(count: number) {
  const common = { systemId: 'same-ports', logFolder, clock: systemClock, random: new Random(1) };
  if (kind === 'reference')
    return launchContainers({ ...common, image, nodes: count, limits: {}, netAdmin: false, onFailedStart() {} });
  const system = containersSchema.parse(containers({ api: { image, command, count, port: 80, stop: { grace: '100ms' } } }));
  return launchContainerSystem({ ...common, system, tracing: undefined });
}

const systems = [await launch(1), await launch(3)];
process.stdout.write(JSON.stringify(systems.flatMap(({ members }) => members.map(({ endpoint }) => endpoint))));
for (const system of systems) await system.stop();
