import { expect, test } from 'vitest';
import { type EnginePlace, hostOfPublished, receiverBy } from './engine-place.ts';

const here: EnginePlace = { kind: 'here', host: '127.0.0.1', bindAddress: '127.0.0.1' };
const remote: EnginePlace = { kind: 'remote', host: '10.0.0.2', bindAddress: '0.0.0.0' };

test.each([
  ['', '127.0.0.1', '10.0.0.2'],
  ['0.0.0.0', '127.0.0.1', '10.0.0.2'],
  ['::', '[::1]', '10.0.0.2'],
  ['127.0.0.2', '127.0.0.2', undefined],
  ['::1', '[::1]', undefined],
  ['10.0.0.9', '10.0.0.9', '10.0.0.9'],
])("a port that is bound to '%s' is dialled at %s, and on a remote engine at %s", (bound, near, far) => {
  expect([hostOfPublished(here, bound), hostOfPublished(remote, bound)]).toEqual([near, far]);
});

test.each([
  [{ listen: '127.0.0.1', host: 'host.docker.internal' }, 'http://host.docker.internal:4000/v1/traces'],
  [{ listen: '10.0.0.1', host: '10.0.0.1' }, 'http://10.0.0.1:5000/v1/traces'],
])('by %o containers send their spans to %s', async (way, url) => {
  const tracing = {
    receiver: 'http://127.0.0.1:4000/v1/traces',
    receiverAt: async (host: string) => `http://${host}:5000/v1/traces`,
  };
  expect(await receiverBy(way, tracing)).toBe(url);
});
