import { defineScenario, processes } from '@windtunnel/harness/scenario';

/** Sends each write to its peers. A file 'padded' makes those messages 4,000 bytes longer. */
const REPLICA = `
  const { PORT, PEERS } = process.env;
  const body = 'x'.repeat(require('node:fs').existsSync('padded') ? 4000 : 1);
  const copyTo = async (peer) => (await fetch('http://' + peer + '/copy', { method: 'POST', body })).text();
  require('node:http').createServer((request, response) => {
    request.resume().on('end', async () => {
      if (request.url === '/write') await Promise.all(PEERS.split(',').map(copyTo));
      response.end('{}');
    });
  }).listen(PORT, '127.0.0.1');`;

const MEMBERS = ['db-1', 'db-2', 'db-3'];

export default defineScenario({
  name: 'replicas',
  description: 'Three members of one service talk to each other, so the run counts the costs of a cluster.',
  system: processes({
    db: {
      count: MEMBERS.length,
      command: ['node', '--eval', REPLICA],
      env: ({ name, address }) => ({
        PEERS: MEMBERS.filter((member) => member !== name)
          .map((member) => address(member))
          .join(','),
      }),
    },
  }),
  warmup: '0s',
  operationTimeout: '1m',
  generators: 1,
  loads: {
    writers: {
      executor: 'constant-arrival-rate',
      rate: 10,
      duration: '4s',
      preAllocatedVUs: 40,
      workload: { kind: 'http', method: 'POST', url: '/write' },
    },
  },
});
