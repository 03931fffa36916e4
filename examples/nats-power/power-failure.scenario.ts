// JetStream acknowledges a message once a majority has written it, not synced it. What if all lose power?

import { jetstream, jetstreamManager } from '@nats-io/jetstream';
import { connect } from '@nats-io/transport-node';
import { type ClientContext, defineScenario, processes } from '@windtunnel/harness/scenario';

export default defineScenario({
  name: 'nats-power',
  description: 'All three servers of a replicated stream lose power at once: are acknowledged messages lost?',
  system: processes(
    {
      nats: {
        count: 3,
        port: 4222,
        ports: { cluster: 6222, monitor: 8222 },
        command: ({ name, host, data }) => [
          ...`nats-server --name ${name} --addr ${host} --http_port 8222 --jetstream --store_dir`.split(' '),
          data,
          ...`--cluster_name votes --cluster nats://${host}:6222`.split(' '),
          '--routes=nats://nats-1:6222,nats://nats-2:6222,nats://nats-3:6222',
        ],
        ready: async ({ host }) => (await fetch(`http://${host}:8222/healthz`)).ok,
        readyWithin: '1m',
      },
    },
    { network: 'private' },
  ),
  loads: {
    votes: { executor: 'constant-vus', vus: 3, duration: '5s', workload: { kind: 'set', client } },
  },
  faults: [{ kind: 'power-failure', target: 'all', at: '4s', duration: '500ms' }],
  thresholds: { operations_failed: ['rate<1'] },
});

async function client({ address }: ClientContext) {
  const nats = await connect({ servers: address(), reconnect: false });
  const { streams } = await jetstreamManager(nats, { checkAPI: false });
  // Does nothing if the stream exists.
  const create = () => streams.add({ name: 'votes', num_replicas: 3 });
  return {
    setup: create,
    add: (vote: number) => jetstream(nats).publish('votes', `${vote}`),
    async readAll() {
      // If even the stream is lost, that is an answer too: there are no messages.
      const { last_seq: last } = (await create()).state;
      const votes: string[] = [];
      for (let seq = 1; seq <= last; seq++) votes.push((await streams.getMessage('votes', { seq }))?.string() ?? '');
      return votes.filter((vote) => vote !== '');
    },
    close: () => nats.close(),
  };
}
