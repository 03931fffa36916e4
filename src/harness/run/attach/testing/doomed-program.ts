// Attaches to the containers with the given IDs, begins faults of each sort, and waits to be killed.

import { attach } from '../attach.ts';

const [api = '', db = '', cache = ''] = process.argv.slice(2);
const system = await attach({ api: { getId: () => api }, db: { getId: () => db }, cache: { getId: () => cache } });
await system.inject({ kind: 'partition', between: ['load', 'api'] });
await system.inject({ kind: 'partition', between: ['api', 'db'] });
await system.inject({ kind: 'pause', target: 'db' });
await system.inject({ kind: 'crash', target: 'cache' });
process.stdout.write('in force\n');
