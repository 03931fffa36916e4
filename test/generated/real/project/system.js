// Describes the services of system.json. If RECORDS names a folder, each system leaves a `SystemRecord` there before it stops.

import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { compose, processes } from '@windtunnel/harness/scenario';
import { DATABASES, describeRedis } from './databases.js';
import { connect } from './drivers.js';

const plan = JSON.parse(readFileSync(new URL('system.json', import.meta.url), 'utf8'));
const database = DATABASES[plan.database];
const readyWithin = '3m';
/** The filling of each running database, by its address. The run may poll `ready` again before that has ended. */
const fillings = new Map();

async function ready(member) {
  const { send, close } = await connect(plan.drivers, plan.database, member.endpoint);
  try {
    if (!fillings.has(member.endpoint)) fillings.set(member.endpoint, fill(member, send));
    await fillings.get(member.endpoint);
  } finally {
    await close();
  }
}

async function fill(member, send) {
  member.onStop(() => fillings.delete(member.endpoint));
  for (const statement of plan.setup) await send(statement);
  if (process.env.RECORDS === undefined) return;
  // The file stays empty if the record cannot be made.
  const file = join(process.env.RECORDS, `${Date.now()}-${member.endpoint}.json`);
  writeFileSync(file, '');
  // This blocks, because the run would wait only 5 s for a promise. A busy machine needs longer.
  const args = [join(import.meta.dirname, 'record.js'), member.endpoint, findEvents(member)];
  member.onStop(() => writeFileSync(file, execFileSync(process.execPath, args, { maxBuffer: Infinity, timeout: 120_000 })));
}

/** All services of a system append to one file, in a volume or beside their data folders. */
function findEvents({ data }) {
  return plan.isComposed ? '/events/all' : join(data, '..', 'events.jsonl');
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

const app = plan.hasTests && { ports: 'free', app: { tests: `"${process.execPath}" run-tests.js` } };

export const system = plan.isComposed ? compose('compose.yaml', services, { requestsTo: plan.api, ...app }) : processes(services);
