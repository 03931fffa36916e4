// Prints the `SystemRecord` of a running system.
// Usage: node record.js DATABASE_ADDRESS EVENTS_FILE

import { readFileSync } from 'node:fs';
import { DATABASES, readServerFile } from './databases.js';
import { connect } from './drivers.js';

const [address, eventsFile] = process.argv.slice(2);
const plan = JSON.parse(readFileSync(new URL('system.json', import.meta.url), 'utf8'));
const database = DATABASES[plan.database];
const { send, close } = await connect(plan.drivers, plan.database, address);

async function readEvents() {
  const text = plan.isComposed ? await readServerFile(send, eventsFile) : readFileSync(eventsFile, 'utf8');
  // A service may be writing the last line.
  const lines = text.split('\n').slice(0, -1);
  return lines.map((line) => JSON.parse(line));
}

const before = await readEvents();
const { writtenTables } = before.find(({ event }) => event === 'started');
const stored = {};
for (const [key, table] of Object.entries(writtenTables)) stored[key] = await database.readIds(send, table);
const log = await database.readLog(send);
process.stdout.write(JSON.stringify({ eventsBefore: before.length, stored, log, events: await readEvents() }));
await close();
