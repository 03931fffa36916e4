// Needs a Docker engine, a base image and nftables: see testing/base-image.ts.

import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { removeMadeFor } from '../../docker/docker-cleanup.ts';
import { dockerEngine, labelsOf, madeFor } from '../../docker/docker-engine.ts';
import { uniqueName } from '../../docker/docker-network.ts';
import { baseImage } from '../../testing/base-image.ts';
import { installNft, preparePacketDrops } from './packet-drops.ts';

const image = await baseImage();
if (image.problem !== undefined) process.stderr.write(`\n!!! SKIPPED: dropping packets was NOT tested: ${image.problem}\n\n`);

const { signal } = new AbortController();

/** Sends 200 datagrams to the container's gateway, and prints how many of them the kernel has refused. */
const SEND = `const socket = dgram.createSocket('udp4');
  const send = () => new Promise((done) => socket.send('a', 9, process.argv[1], done));
  Promise.all(Array.from({ length: 200 }, send)).then((errors) => socket.close(() => console.log(errors.filter(Boolean).length + '')));`;

async function startNode() {
  const engine = await dockerEngine();
  const helpers = { engine, owner: uniqueName('drops') };
  onTestFinished(() => removeMadeFor(engine, helpers.owner));
  const container = await engine.container.dockerode.createContainer({
    Image: image.name,
    Entrypoint: ['sleep', 'infinity'],
    Labels: labelsOf(helpers.owner),
    HostConfig: { CapDrop: ['ALL'] },
  });
  await container.start();
  const gateway = (await container.inspect()).NetworkSettings.Networks['bridge']?.Gateway ?? '';
  const exec = async (...command: string[]) => (await engine.container.exec(container, command)).output;
  return { helpers, container, exec, countRefused: async () => Number(await exec('node', '--eval', SEND, gateway)) };
}

describe.skipIf(image.problem !== undefined)('dropping packets', { timeout: 180_000 }, () => {
  test('needs nothing in the container, and one filter ends without the other', async () => {
    const { helpers, container, exec, countRefused } = await startNode();
    expect(await exec('sh', '-c', 'command -v iptables || command -v nft')).toBe('');
    const dropPackets = await preparePacketDrops(helpers, container.id, signal);
    expect(await countRefused()).toBe(0);

    const half = await dropPackets(container.id, 0.5);
    const all = await dropPackets(container.id, 1);
    expect(await countRefused()).toBe(200);
    expect((await all.dropped()) + (await half.dropped())).toBeGreaterThanOrEqual(200);
    await all.lift();
    // Seven standard deviations on each side.
    expect(Math.abs((await countRefused()) - 100)).toBeLessThan(50);
    await half.lift();
    expect(await countRefused()).toBe(0);
  });

  test('fails at the start, with a remedy, if the helper cannot work', async () => {
    const { helpers, container } = await startNode();
    vi.stubEnv('WINDTUNNEL_SWITCH_IMAGE', image.name);
    onTestFinished(() => void vi.unstubAllEnvs());
    await expect(preparePacketDrops(helpers, container.id, signal)).rejects.toThrow(
      /^packets cannot be dropped[^]*nft[^]*Install nftables/,
    );
  });

  describe('on a machine without nft', { tags: 'nightly' }, () => {
    async function withAptGet(script: string) {
      const { helpers, container, exec } = await startNode();
      await exec('sh', '-c', 'echo "$0" >/usr/local/bin/apt-get && chmod +x /usr/local/bin/apt-get', `#!/bin/sh\n${script}`);
      await container.commit({ repo: helpers.owner, tag: 'base' });
      return { helpers, installing: installNft(helpers, `${helpers.owner}:base`, signal) };
    }

    test('keeps what apt-get has installed in an image, which the cleanup removes', async () => {
      const { helpers, installing } = await withAptGet('case "$*" in install*nftables) touch /usr/sbin/nft ;; esac');
      const { name } = await installing;
      const { dockerode } = helpers.engine.container;
      const container = await dockerode.createContainer({ Image: name });
      await expect(container.infoArchive({ path: '/usr/sbin/nft' })).resolves.toBeDefined();
      await removeMadeFor(helpers.engine, helpers.owner);
      expect(await madeFor(helpers.engine, helpers.owner)).toEqual([]);
      await expect(dockerode.getImage(name).inspect()).rejects.toThrow(/no such image/i);
    });

    test('names the error of apt-get', async () => {
      const { installing } = await withAptGet('echo "E: no route" >&2; exit 100');
      await expect(installing).rejects.toThrow(/could not install nftables in .*: E: no route$/);
    });
  });
});
