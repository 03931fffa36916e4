// Needs a Docker engine and a base image: see testing/base-image.ts.

import { text } from 'node:stream/consumers';
import { GenericContainer } from 'testcontainers';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { systemClock } from '../../../runtime/clock.ts';
import { baseImage } from '../testing/base-image.ts';
import { ContainerHandle, READY_BY_ITS_OUTPUT } from './container-handle.ts';
import { dockerEngine, labelsOf } from './docker-engine.ts';

const image = await baseImage();
if (image.problem !== undefined) process.stderr.write(`\n!!! SKIPPED: a container's handle was NOT tested: ${image.problem}\n\n`);

async function createContainer() {
  const engine = await dockerEngine();
  const { dockerode } = engine.container;
  const container = await dockerode.createContainer({
    Image: image.name,
    Entrypoint: ['sh', '-c', 'echo no config; exit 5'],
    Labels: labelsOf(`handle${process.pid}`),
    HostConfig: { NetworkMode: 'none' },
  });
  onTestFinished(() => container.remove({ force: true }).catch(() => {}));
  return { engine, container, modem: dockerode.modem };
}

describe.skipIf(image.problem !== undefined)('a container', () => {
  test('that exits at once is seen to end, although the engine gets the request to wait late', async () => {
    const { engine, container, modem } = await createContainer();
    const dial = modem.dial.bind(modem);
    using _ = vi.spyOn(modem, 'dial').mockImplementation((request, callback) => {
      systemClock.schedule(request.path.includes('/wait') ? 3_000 : 0, () => dial(request, callback));
    });
    const handle = await ContainerHandle.expect(engine, await container.inspect());
    await container.start();
    expect(await handle.ended).toEqual({ code: 5, signal: null });
    expect(await text(handle.stdout)).toBe('no config\n');
  });

  test("that cannot start fails with the engine's reason, although its removal ends the wait first", async () => {
    const engine = await dockerEngine();
    const { modem } = engine.container.dockerode;
    const dial = modem.dial.bind(modem);
    using _ = vi.spyOn(modem, 'dial').mockImplementation((request, callback) => {
      const lateMs = request.method === 'DELETE' ? 500 : 0;
      dial(request, (...reply) => systemClock.schedule(lateMs, () => callback(...reply)));
    });
    const container = new GenericContainer(image.name)
      .withEntrypoint(['/no/such/program'])
      .withLabels(labelsOf(`handle${process.pid}`))
      .withNetworkMode('none')
      .withAutoCleanup(false)
      .withWaitStrategy(READY_BY_ITS_OUTPUT);
    await expect(ContainerHandle.start(engine, container, { name: 'api-1', afterwards: 'stays' })).rejects.toThrow(
      /api-1 could not be started.*\/no\/such\/program/,
    );
  });

  test('is lost if the engine refuses to wait for it', async () => {
    const { engine, container, modem } = await createContainer();
    const dial = modem.dial.bind(modem);
    using _ = vi.spyOn(modem, 'dial').mockImplementation((request, callback) => {
      dial({ ...request, path: request.path.replace('/wait', '-gone/wait') }, callback);
    });
    const handle = await ContainerHandle.expect(engine, await container.inspect());
    expect(await handle.ended).toMatchObject({ code: null, remark: expect.stringMatching(/^lost: .*no such container/) });
  });
});
