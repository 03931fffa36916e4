// Does etcd keep its promises when its machines lose power in the middle of a write?

import { type ClientContext, defineScenario, processes } from '@windtunnel/harness/scenario';

const peers = ['etcd-1', 'etcd-2', 'etcd-3'];

export default defineScenario({
  name: 'etcd-power',
  description: 'Three etcd members have power failures with torn writes, and a partition: is every answer right?',
  system: processes(
    {
      etcd: {
        count: 3,
        port: 2379,
        ports: { peer: 2380 },
        command: ({ name, host, data }) => [
          'etcd',
          `--name=${name}`,
          `--data-dir=${data}/etcd`,
          '--heartbeat-interval=50',
          '--election-timeout=500',
          `--listen-client-urls=http://${host}:2379`,
          `--advertise-client-urls=http://${host}:2379`,
          `--listen-peer-urls=http://${host}:2380`,
          `--initial-advertise-peer-urls=http://${name}:2380`,
          `--initial-cluster=${peers.map((peer) => `${peer}=http://${peer}:2380`).join(',')}`,
        ],
        ready: { output: 'ready to serve client requests' },
        readyWithin: '1m',
      },
    },
    { network: 'private' },
  ),
  warmup: '1s',
  loads: {
    keys: { executor: 'constant-vus', vus: 3, duration: '12s', workload: { kind: 'registers', keys: 10, client: registers } },
    votes: { executor: 'constant-vus', vus: 6, duration: '12s', workload: { kind: 'set', client: set } },
  },
  faults: [
    // With slow fsyncs, a power failure usually meets a write that is not synced yet.
    { kind: 'slow-disk', target: 'all', delay: '20ms', at: '2s', duration: '7s' },
    { kind: 'power-failure', target: 'majority', torn: true, at: '2500ms', duration: '500ms' },
    { kind: 'partition', shape: 'halves', at: '5s', duration: '2s' },
    { kind: 'power-failure', target: 'all', torn: true, at: '8500ms', duration: '500ms' },
  ],
  thresholds: { operations_failed: ['rate<1'] },
  operationTimeout: '1s',
});

const encode = (text: string | number) => btoa(`${text}`);
const decode = ({ value }: { value: string }) => atob(value);

/** Calls etcd's JSON gateway, at one member. */
function gateway({ address, http }: ClientContext) {
  const member = address();
  return async (method: string, json: object) => (await http.post(`http://${member}/v3/kv/${method}`, { json })).json();
}

function registers(context: ClientContext) {
  const call = gateway(context);
  return {
    read: async (key: string) => (await call('range', { key: encode(key) })).kvs?.map(decode)[0],
    write: (key: string, value: number) => call('put', { key: encode(key), value: encode(value) }),
  };
}

function set(context: ClientContext) {
  const call = gateway(context);
  return {
    add: (vote: number) => call('put', { key: encode(`votes/${vote}`), value: encode(vote) }),
    async readAll() {
      const { kvs = [] } = await call('range', { key: encode('votes/'), range_end: encode('votes0') });
      return kvs.map(decode);
    },
  };
}
