// SERVICE chooses one of the programs beside this file, and FORM whether it has the settings that `resilience` prints.

import { appendFile } from 'node:fs/promises';
import { defineScenario, processes } from '@windtunnel/harness/scenario';
import { chosenForm, type CorpusMember, go, node, postgres, python, redis, requests } from '../members.ts';

const form = chosenForm();
const service = process.env['SERVICE'] ?? 'pg';

const mariadb: CorpusMember = {
  command: ({ data, port }) => [
    ...'mariadbd --no-defaults --user=root --bind-address=127.0.0.1 --skip-grant-tables --innodb-log-file-size=8M'.split(' '),
    `--datadir=${data}`,
    `--socket=${data}/socket`,
    `--port=${port}`,
  ],
  ready: { output: 'ready for connections' },
};

/** Packets between processes can be dropped only on a private network, where the members have addresses of their own. */
function onPrivateNetwork(api: CorpusMember) {
  const db: CorpusMember = {
    ...postgres,
    async prepare(place) {
      await postgres.prepare?.(place);
      await appendFile(`${place.data}/db/pg_hba.conf`, 'host all all samenet trust\n');
    },
    command: (place) => [...postgres.command(place), '-h0.0.0.0'],
  };
  return processes({ db, api: { ...api, env: (place) => ({ ...api.env?.(place), LISTEN: '0.0.0.0' }) } }, { network: 'private' });
}

const sqlalchemy = python('remedies/api.py', form, ['db']);
const system = {
  pg: processes({ db: postgres, api: node('remedies/pg.js', form, ['db']) }),
  ioredis: processes({ db: redis, api: node('remedies/ioredis.js', form, ['db']) }),
  sqlalchemy: processes({ db: postgres, api: sqlalchemy }),
  'sqlalchemy-on-packets': onPrivateNetwork(sqlalchemy),
  'go-mysql': processes({ db: mariadb, api: go('remedies', form, ['db']) }),
}[service];
if (system === undefined) throw new Error(`there is no SERVICE '${service}'`);

export default defineScenario({
  name: 'remedies',
  description: 'A service stores orders, and lists tools.',
  system,
  loads: { orders: requests('POST', '/orders'), tools: requests('GET', '/tools') },
});
