// Describes the services of system.json. If RECORDS names a folder, each system leaves a `SystemRecord` there before it stops.

import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { compose, processes } from '@windtunnel/harness/scenario';
import { DATABASES, describeRedis, readServerFile } from './databases.js';
import { connect } from './drivers.js';

const plan = JSON.parse(readFileSync(new URL('system.json', import.meta.url), 'utf8'));
const database = DATABASES[plan.database];
const readyWithin = '3m';
/** The filling of each running database, by its address. The run may poll `ready` again before that has ended. */
const fillings = new Map();

async function withDatabase({ endpoint }, use) {
  const { send, close } = await connect(plan.drivers, plan.database, endpoint);
  try {
    await use(send);
  } finally {
    await close();
  }
}

function ready(member) {
  return withDatabase(member, (send) => {
    if (!fillings.has(member.endpoint)) fillings.set(member.endpoint, fill(member, send));
    return fillings.get(member.endpoint);
  });
}

async function fill(member, send) {
  member.onStop(() => fillings.delete(member.endpoint));
  for (const statement of plan.setup) await send(statement);
  if (process.env.RECORDS === undefined) return;
  // The file stays empty if the record cannot be made.
  const file = join(process.env.RECORDS, `${Date.now()}-${member.endpoint}.json`);
  writeFileSync(file, '');
  member.onStop(() => withDatabase(member, async (send) => writeFileSync(file, JSON.stringify(await readRecord(member, send)))));
}

async function readRecord(member, send) {
  const readEvents = async () => {
    const text = plan.isComposed ? await readServerFile(send, '/events/all') : readFileSync(findEvents(member), 'utf8');
    return text.split('\n').slice(0, -1);
  };
  const before = await readEvents();
  const { writtenTables } = JSON.parse(before.find((line) => line.startsWith('{"event":"started"')));
  const stored = {};
  for (const [key, table] of Object.entries(writtenTables)) stored[key] = await database.readIds(send, table);
  const log = await database.readLog(send);
  return { eventsBefore: before.length, stored, log, events: (await readEvents()).map((line) => JSON.parse(line)) };
}

/** All services of a system append to one file beside their data folders. */
function findEvents({ data }) {
  return join(data, '..', 'events.jsonl');
}

function describeProcess({ role, listens, needs, callees }) {
  return {
    command: [...plan.command, role],
    ready: listens ? 'tcp' : { output: 'started' },
    readyWithin,
    env: (member) => ({
      ...Object.fromEntries(Object.entries(needs).map(([variable, service]) => [variable, member.address(service)])),
      CALLEES: JSON.stringify(Object.fromEntries(callees.map((service) => [service, member.address(service)]))),
      DRIVERS: plan.drivers,
      EVENTS: findEvents(member),
      HOST: member.host,
    }),
  };
}

function describeContainer({ listens }) {
  return { ready: listens ? { http: '/', status: 404 } : { output: 'started' }, readyWithin };
}

const describe = plan.isComposed ? describeContainer : describeProcess;
const services = {
  [plan.db]: { ...(!plan.isComposed && database.describe(plan)), ready, readyWithin },
  ...(plan.queue && { [plan.queue]: describeRedis() }),
  ...Object.fromEntries(plan.services.map((service) => [service.name, describe(service)])),
};

export const system = plan.isComposed ? compose('compose.yaml', services, { requestsTo: plan.api }) : processes(services);
