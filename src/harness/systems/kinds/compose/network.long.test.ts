// Faults of the network in a compose project, as its Redis sees them. Needs what launch.long.test.ts needs.

import { rmSync } from 'node:fs';
import { describe, expect, onTestFinished, test } from 'vitest';
import { known } from '../../../../runtime/assert.ts';
import { systemClock } from '../../../../runtime/clock.ts';
import { makeTemporaryFolder } from '../../../../runtime/temporary-folder.ts';
import { bothWays } from '../../../faults/network/traffic.ts';
import { withRule } from '../../../faults/network/disturbance.ts';
import { CLIENT } from '../../../links/rule.ts';
import { baseImage } from '../../testing/base-image.ts';
import { launchComposeFile } from './launch.ts';
import { compose, composeFileSchema } from './options.ts';
import { whyNoShop, writeShop } from './testing/shop.ts';
import { docker, leftOf, whyNoCompose } from './testing/versions.ts';

const image = await baseImage();
const problem = image.problem ?? whyNoShop() ?? whyNoCompose();
if (problem !== undefined) process.stderr.write(`\n!!! SKIPPED: network faults in compose files were NOT tested: ${problem}\n\n`);

describe.skipIf(problem !== undefined)('a compose project', () => {
  test('one replica is cut off, also after a crash and after its store was made anew', { timeout: 240_000 }, async () => {
    const [folder, systemId] = [makeTemporaryFolder('test'), `cut${process.pid}`];
    onTestFinished(() => {
      rmSync(folder, { recursive: true, force: true });
      expect(leftOf(systemId)).toEqual([]);
    });
    writeShop(folder, image.name, systemId);
    const { running: system } = await launchComposeFile({
      system: composeFileSchema.parse(compose('.')),
      packetFaults: { mechanisms: [], problems: [] },
      systemId,
      folder,
      logFolder: folder,
      clock: systemClock,
      onNote: () => {},
    });
    onTestFinished(() => system.stop());
    const [one, two] = ['Shop_api.v1-1', 'Shop_api.v1-2'] as const;
    const network = known(system.network, 'the scenario has such faults');
    const hits = () => docker('exec', system.containerName('cache'), 'redis-cli', 'GET', 'hits');
    const ask = (member: string) =>
      fetch(`http://${system.members.find(({ id }) => id === member)?.endpoint}/`, { headers: { connection: 'close' } }).then(
        (response) => (response.ok ? response.text() : `status ${response.status}`),
        () => 'no connection',
      );
    const cut = (from: string, to: string) => network.apply(withRule(bothWays([from], [to]), { block: 'cut' }));

    expect([await ask(one), await ask(two)]).toEqual(['1', '2']);
    const ofLoad = await cut(CLIENT, two);
    expect([await ask(two), await ask(one), hits()]).toEqual(['no connection', '3', '3']);
    await ofLoad.lift();

    const ofStore = await cut(one, 'cache');
    expect([await ask(one), await ask(two), hits()]).toEqual(['status 502', '4', '4']);
    await system.processes.crash(one);
    await system.data.wipe('cache');
    for (const member of ['cache', one]) await system.processes.restart(member);
    expect([await ask(one), await ask(two), hits()]).toEqual(['status 502', '1', '1']);
    await ofStore.lift();
    expect([await ask(one), hits()]).toEqual(['2', '2']);
    expect(system.events.filter((event) => event.type === 'exited' && !event.expected)).toEqual([]);
  });
});
