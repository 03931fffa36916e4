// `npm run bench:survey`: measures whether the timed pass of a compose project is undisturbed, and what its survey costs.

import { rmSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { copyShop, POSTGRES_CLIENT } from '../gate/copy-shop.ts';
import { refuse, wholeNumber } from '../peers/flags.ts';
import { isInstalled, unpackPackage } from '../peers/peers.ts';
import { measureOverhead } from './overhead.ts';
import { measureProfiles } from './profiles.ts';
import { measureSandbox } from './sandbox.ts';
import { measureTimes, ROUTE_COUNTS } from './time.ts';

const HELP = `Measures the two passes of \`windtunnel run compose.yaml\`.

Usage: npm run bench:survey -- [overhead] [time] [profiles] [files] [options]

  overhead           throughput and median, beside wrk and autocannon after a plain \`docker compose up\`; needs wrk
  time               the time and the memory of a survey with 10, 200 and 2,000 routes; needs GNU time
  profiles           the time of a survey with and without CPU profiles
  files              the time that the sandbox adds to a start with --app and 1 GB of packages, and to an install
  (default: all, one after the other)

Options:
  --route NAME       overhead: redis (20 calls) or postgres (5 queries); may be repeated (default: both)
  --size N           time: 10, 200 or 2000 routes; may be repeated (default: all)
  --rounds N         overhead, profiles and files: number of rounds; intervals need 6 or more (default: 6)
  --seconds N        overhead: duration of each measurement, after a warm-up (default: 4)
  --warm-up N        overhead: seconds of load before a measurement (default: 3)
  --vus N            overhead: virtual users, or connections of a peer (default: 64)
  --no-combined      overhead: leave out the turns with --passes combined
  --program FILE     the bin/windtunnel.js to measure (default: that of the checkout, built and packed)

It needs a Docker engine, and \`npm ci --prefix examples\`. Without a registry, .ci/base-image, .ci/example-images and
.ci/redis-image make the images. The machine should do nothing else meanwhile.
`;

/** The program that each part needs. */
const PARTS: Readonly<Record<string, string>> = { overhead: 'wrk', time: 'time', profiles: 'env', files: 'unshare' };
const ROUTES = ['redis', 'postgres'];

const { values, positionals } = parseArgs({
  allowPositionals: true,
  allowNegative: true,
  options: {
    route: { type: 'string', multiple: true, default: ROUTES },
    size: { type: 'string', multiple: true, default: ROUTE_COUNTS.map(String) },
    rounds: { type: 'string', default: '6' },
    seconds: { type: 'string', default: '4' },
    'warm-up': { type: 'string', default: '3' },
    vus: { type: 'string', default: '64' },
    combined: { type: 'boolean', default: true },
    program: { type: 'string' },
    help: { type: 'boolean', short: 'h' },
  },
});

function printTable([heading = [], ...rows]: readonly (readonly string[])[]): void {
  for (const cells of [heading, heading.map(() => '---'), ...rows]) process.stdout.write(`| ${cells.join(' | ')} |\n`);
  process.stdout.write('\n');
}

async function measure(parts: readonly string[]): Promise<void> {
  for (const part of parts) {
    const name = PARTS[part] ?? refuse(`there is no '${part}' to measure, only ${Object.keys(PARTS).join(', ')}`);
    if (!isInstalled({ name })) refuse(`the part '${part}' needs the program ${name} on the PATH`);
  }
  const paths = values.route.map((name) =>
    ROUTES.includes(name) ? `/${name}` : refuse(`--route must be ${ROUTES.join(' or ')}, not '${name}'`),
  );
  const routeCounts = values.size.map((text) =>
    ROUTE_COUNTS.includes(Number(text))
      ? Number(text)
      : refuse(`--size must be one of ${ROUTE_COUNTS.join(', ')}, not '${text}'`),
  );
  const turns = { rounds: wholeNumber('rounds', values.rounds), hasCombined: values.combined };
  const size = {
    n: wholeNumber('vus', values.vus),
    seconds: wholeNumber('seconds', values.seconds),
    warmUpSeconds: wholeNumber('warm-up', values['warm-up']),
  };
  if (parts.includes('files')) printTable(await measureSandbox(turns.rounds));
  const ofShop = parts.filter((part) => part !== 'files');
  if (ofShop.length === 0) return;
  using cleanup = new DisposableStack();
  const folder = copyShop(join(import.meta.dirname, 'shop'), [POSTGRES_CLIENT, '@redis/client']);
  cleanup.defer(() => rmSync(dirname(folder), { recursive: true, force: true }));
  const program = values.program === undefined ? await unpackPackage(dirname(folder)) : resolve(values.program);
  const load = { server: 'node', loop: 'closed', ...size, folder, program } as const;
  for (const part of ofShop)
    if (part === 'profiles') printTable(await measureProfiles(load, turns.rounds));
    else printTable(await (part === 'time' ? measureTimes(load, routeCounts) : measureOverhead(paths, load, turns)));
}

if (values.help === true) process.stdout.write(HELP);
else await measure(positionals.length === 0 ? Object.keys(PARTS) : positionals);
