// Upgrades a store, and kills itself just before it commits a step. Arguments: the database file
// and the format of that step.

import { migrateStore } from '../../store/format.ts';

const [, , path = '', fatal = ''] = process.argv;

migrateStore(
  path,
  (index) => ({ index, term: 99, checksum: 99 }),
  (format) => {
    if (format === Number(fatal)) process.kill(process.pid, 'SIGKILL');
  },
);
