import { expect, onTestFinished, test, vi } from 'vitest';
import { systemClock } from '../../runtime/clock.ts';
import { DistributedContext } from '../../telemetry/context.ts';
import { startFakeNode } from '../rpc/testing/fake-node.ts';
import { PeerLink } from './peer-link.ts';

test('requests for spans wait until the link is up, and arrive once', async () => {
  const peer = await startFakeNode(() => Promise.resolve({}));
  onTestFinished(() => peer.close());
  const { endpoint } = peer;
  const link = new PeerLink({
    clusterId: 'test',
    from: 'n2',
    to: 'fake',
    endpoint,
    secret: undefined,
    tls: undefined,
    clock: systemClock,
  });
  onTestFinished(() => link.close());
  const request = async (index: number) => {
    link.requestSpans([{ context: DistributedContext.root(), index }]);
    await vi.waitUntil(() => peer.spanRequests.at(-1)?.index === index, 60_000);
  };
  await request(1);
  await request(2);
  expect(peer.spanRequests.map(({ index }) => index)).toEqual([1, 2]);
});
