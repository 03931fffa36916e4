// A primary that is cut off keeps taking writes, while Sentinel promotes another. What is lost?

import { writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { text } from 'node:stream/consumers';
import { createClient } from '@redis/client';
import { type ClientContext, defineScenario, processes, type ProcessMember } from '@windtunnel/harness/scenario';

const first = ({ address }: ProcessMember) => address('redis-1').split(':');
const OPTIONS = ['--protected-mode', 'no', '--repl-diskless-sync-delay', '0'];

export default defineScenario({
  name: 'sentinel-partition',
  description: 'The primary and its clients are cut off from its replicas and from Sentinel: which votes are lost?',
  system: processes(
    {
      redis: {
        count: 3,
        port: 6379,
        command: (member) => ['redis-server', ...OPTIONS, ...(member.index === 0 ? [] : ['--replicaof', ...first(member)])],
        cwd: ({ data }) => data,
        ready: async ({ endpoint }) => /role:master|link_status:up/.test(await info(endpoint)),
        role: async ({ endpoint }) => ((await info(endpoint)).includes('role:master') ? 'leader' : 'follower'),
      },
      sentinel: {
        count: 3,
        port: 26379,
        after: ['redis'],
        prepare(member) {
          const lines = [
            `monitor votes ${first(member).join(' ')} 2`,
            'down-after-milliseconds votes 2000',
            'failover-timeout votes 3000',
          ];
          writeFileSync(`${member.data}/sentinel.conf`, lines.map((line) => `sentinel ${line}\n`).join(''));
        },
        command: ({ data }) => ['redis-sentinel', `${data}/sentinel.conf`],
        // A sentinel learns of the others through the primary.
        ready: async ({ endpoint }) => (await info(endpoint)).includes('slaves=2,sentinels=3'),
      },
    },
    { network: 'private' },
  ),
  loads: {
    votes: {
      executor: 'constant-arrival-rate',
      rate: 20,
      duration: '18s',
      preAllocatedVUs: 8,
      workload: { kind: 'set', client },
    },
  },
  // The load is on neither side, so its connections to the old primary stay.
  faults: [{ kind: 'partition', between: ['leader', 'all'], at: '4s', duration: '11s' }],
  thresholds: { operations_failed: ['rate<1'] },
});

/** A writer stays with its primary until an operation fails. The final read asks a sentinel again. */
async function client({ address }: ClientContext) {
  const open = async () => {
    const url = `redis://${/address=([\d.:]+)/.exec(await info(address('sentinel')))?.[1]}`;
    const opened = createClient({ url, socket: { reconnectStrategy: false } });
    return opened.on('error', () => {}).connect();
  };
  const redis = await open();
  const readAll = () => open().then((primary) => primary.sMembers('votes').finally(() => primary.destroy()));
  return { add: (vote: number) => redis.sAdd('votes', `${vote}`), readAll, close: () => redis.destroy() };
}

/** `role` asks ten times a second, so a bare connection does it: a whole client is slow to make. */
function info(address: string) {
  const [host, port] = address.split(':');
  return text(connect(Number(port), host).end('INFO replication sentinel\r\n'));
}
