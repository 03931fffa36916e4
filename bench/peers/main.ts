// `npm run bench:peers`: compares Windtunnel with others on this machine.

import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { captureEnvironment } from '../../src/harness/result/environment.ts';
import { systemClock } from '../../src/runtime/clock.ts';
import { refuse, wholeNumber } from './flags.ts';
import { compareClients, compareGenerators, versionsOfGenerators } from './generators.ts';
import { MAX_ROUNDS } from './ratios.ts';
import { peersSchema, peersText } from './result.ts';
import { withResult } from './speed-page.ts';
import { speedPlot } from './speed-plot.ts';
import { compareStores, versionsOfStores } from './stores.ts';

const HELP = `Measures Windtunnel against comparable tools.

Usage: npm run bench:peers -- [generators] [clients] [stores] [options]

  generators         HTTP load on nginx, beside autocannon and undici, and wrk, oha, vegeta and h2load when they are on
                     the PATH: a closed loop, a constant rate, the highest rate, the CPU time of failed requests and
                     of HTTP/2, and a run with one request. Needs nginx and GNU time
  clients            the same generators on a Node server. gRPC beside grpc-js, ghz and h2load, on nginx and grpc-go
                     when nginx and Go are installed. With nginx, also the cost of each part of a flow
  stores             the reference cluster, and etcd when it is on the PATH; three nodes each. Only writes, only
                     reads, and a mix of both from 16 clients and at 250 a second
  (default: all, one after the other)

Options:
  --rounds N         number of rounds; intervals need 6 or more (default: generators 6, clients 12, stores 3)
  --seconds N        duration of each measurement, after a warm-up (default: 2, stores 6)
  --connections N    connections of the closed loop (default: 32)
  --rates N,N        requests a second of the open loops (default: generators 20000, clients 5000)
  --clients N,N      stores: how many clients read or write in a closed loop (default: 1,16,64,256)
  --values N,N       stores: further sizes of values for the reference cluster, in bytes (default: 256,4096,32768)
  --nodes N,N        stores: further sizes of the reference cluster (default: 1,5)
  --warm-up N        seconds of load before a measurement; stores: before the first round (default: 2, stores 5)
  --docs             also writes the figures into docs/performance.md
  --results DIR      where the result is written (default: bench/peers/results)

The machine should do nothing else meanwhile. The generators take some 12 minutes, the clients 20, and the stores ten.
`;

/** Generators take many short turns, because the machine's speed drifts during long ones. */
const DEFAULTS = {
  generators: { rounds: '6', seconds: '2', 'warm-up': '2', rates: '20000' },
  clients: { rounds: '12', seconds: '2', 'warm-up': '2', rates: '5000' },
  stores: { rounds: '3', seconds: '6', 'warm-up': '5', rates: '5000' },
};
type Subject = keyof typeof DEFAULTS;
const SUBJECTS = Object.keys(DEFAULTS);

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    rounds: { type: 'string' },
    seconds: { type: 'string' },
    connections: { type: 'string', default: '32' },
    rates: { type: 'string' },
    clients: { type: 'string', default: '1,16,64,256' },
    values: { type: 'string', default: '256,4096,32768' },
    nodes: { type: 'string', default: '1,5' },
    'warm-up': { type: 'string' },
    docs: { type: 'boolean' },
    results: { type: 'string', default: join('bench', 'peers', 'results') },
    help: { type: 'boolean', short: 'h' },
  },
});

const wholeNumbers = (option: string, given: string) => given.split(',').map((each) => wholeNumber(option, each));

async function compare(subject: Subject) {
  const given = { ...DEFAULTS[subject], ...values };
  const rounds = wholeNumber('rounds', given.rounds);
  if (rounds > MAX_ROUNDS) refuse(`--rounds must be at most ${MAX_ROUNDS}, not ${rounds}`);
  const seconds = wholeNumber('seconds', given.seconds);
  const connections = wholeNumber('connections', values.connections);
  const rates = wholeNumbers('rates', given.rates);
  const clients = wholeNumbers('clients', values.clients);
  const growth = { values: wholeNumbers('values', values.values), nodes: wholeNumbers('nodes', values.nodes) };
  const warmUpSeconds = wholeNumber('warm-up', given['warm-up']);
  const { cpuModel, cores, platform, nodeVersion, git } = await captureEnvironment(systemClock);
  const startedAt = new Date(systemClock.wallTime()).toISOString();
  const options = { rounds, seconds, connections, rates, warmUpSeconds };
  const play = {
    generators: () => compareGenerators(options),
    clients: () => compareClients(options),
    stores: () => compareStores({ rounds, seconds, clients, ...growth, warmUpSeconds }),
  };
  return peersSchema.parse({
    schema: 'windtunnel-peers',
    schemaVersion: 1,
    startedAt,
    ...(git !== undefined && { commit: git.commit }),
    machine: { cpuModel, cores, platform, nodeVersion },
    seconds,
    warmUpSeconds,
    versions: subject === 'stores' ? versionsOfStores() : await versionsOfGenerators(),
    contests: await play[subject](),
  });
}

async function measure(subject: Subject): Promise<void> {
  const result = await compare(subject);
  mkdirSync(values.results, { recursive: true });
  const file = join(values.results, `${result.startedAt.replaceAll(/[-:]|\.\d+/g, '')}.json`);
  writeFileSync(file, `${JSON.stringify(result, null, 2)}\n`);
  process.stdout.write(`${peersText(result)}\nresult  ${file}\n`);
  if (values.docs === true) {
    const page = join('docs', 'performance.md');
    writeFileSync(page, withResult(readFileSync(page, 'utf8'), result, file));
    if (result.contests.some(({ operation }) => operation !== undefined))
      writeFileSync(join('docs', 'performance.svg'), speedPlot(result));
  }
}

const unknown = positionals.find((subject) => !SUBJECTS.includes(subject));
if (values.help === true) process.stdout.write(HELP);
else if (unknown !== undefined) refuse(`there is no '${unknown}' to measure, only ${SUBJECTS.join(', ')}`);
else for (const subject of positionals.length === 0 ? SUBJECTS : positionals) await measure(subject as Subject);
