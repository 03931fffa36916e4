// Redis appends every write to a file, and by default syncs it once a second. What survives a power failure?

import { createClient } from '@redis/client';
import { type ClientContext, defineScenario, processes } from '@windtunnel/harness/scenario';

const appendfsync = process.env.APPENDFSYNC ?? 'everysec';

export default defineScenario({
  name: `redis-power-${appendfsync}`,
  description: `Redis with appendfsync ${appendfsync} loses power: are acknowledged votes lost?`,
  system: processes({
    redis: {
      command: ({ port, data }) =>
        `redis-server --port ${port} --dir ${data} --appendonly yes --appendfsync ${appendfsync}`.split(' '),
      // It accepts connections while it loads its file, but no commands.
      ready: { output: 'Ready to accept connections' },
    },
  }),
  loads: {
    votes: {
      executor: 'constant-arrival-rate',
      rate: 200,
      duration: '7s',
      preAllocatedVUs: 10,
      maxVUs: 500,
      workload: { kind: 'set', client },
    },
  },
  // Twice, because one power failure may come right after an fsync.
  faults: [
    { kind: 'power-failure', target: 'redis', at: '2500ms', duration: '500ms' },
    { kind: 'power-failure', target: 'redis', at: '5500ms', duration: '500ms' },
  ],
  thresholds: { operations_failed: ['rate<1'] },
});

async function client({ address }: ClientContext) {
  const redis = createClient({ url: `redis://${address()}`, socket: { reconnectStrategy: false } });
  await redis.on('error', () => {}).connect();
  return {
    add: (vote: number) => redis.sAdd('votes', `${vote}`),
    readAll: () => redis.sMembers('votes'),
    close: () => redis.destroy(),
  };
}
