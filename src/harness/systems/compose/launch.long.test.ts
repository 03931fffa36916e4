// Needs a Docker engine, Docker Compose, and a base image: see testing/base-image.ts.

import { execFileSync } from 'node:child_process';
import { copyFileSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { systemClock } from '../../../runtime/clock.ts';
import { compose, composeFileSchema } from './options.ts';
import { launchComposeFile } from './launch.ts';
import { composeProgram, runCompose } from './compose-program.ts';
import { dockerEngine } from '../docker/docker-engine.ts';
import { baseImage } from '../testing/base-image.ts';

const image = await baseImage();
const problem = image.problem ?? ((await composeProgram()) === undefined ? 'there is no Docker Compose' : undefined);
if (problem !== undefined) process.stderr.write(`\n!!! SKIPPED: compose files were NOT tested: ${problem}\n\n`);

const TIMEOUT_MS = 180_000;

const docker = (...words: string[]): string => execFileSync('docker', words, { encoding: 'utf8' }).trim();

/** Writes into every mount, and answers with what it found there. It reaches itself by HOST. */
const WRITER = `const fs = require('node:fs');
const found = ['/named', '/bound', '/device', '/missing'].map((folder) => {
  const names = fs.readdirSync(folder);
  fs.appendFileSync(folder + '/' + process.env.WHO, 'x');
  return names;
});
require('node:dns').lookup(process.env.HOST, (error) => error ||
  require('node:http').createServer((_, response) => response.end(JSON.stringify([found, process.env.ODD]))).listen(80));`;

describe.skipIf(problem !== undefined)('a compose file', () => {
  let folder: string;
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'windtunnel-compose-'));
    copyFileSync(join(import.meta.dirname, '../testing/member-program.ts'), join(folder, 'member.ts'));
    writeFileSync(
      join(folder, 'compose.yml'),
      `version: '3'
services:
  store:
    image: ${image.name}
    command: ['node', '/app/member.ts']
    environment: { PORT: 80, HOST: 0.0.0.0 }
    volumes: ['./member.ts:/app/member.ts', 'data:/data']
volumes: { data: {} }
`,
    );
  });
  afterEach(() => rmSync(folder, { recursive: true, force: true }));

  const launch = (services: Readonly<Record<string, number>>, systemId: string) => {
    const system = composeFileSchema.parse(compose('compose.yml', services));
    return launchComposeFile({ system, systemId, folder, logFolder: folder, clock: systemClock });
  };
  const left = async (systemId: string) => {
    const { dockerode } = (await dockerEngine()).container;
    const [containers, { Volumes: volumes }] = await Promise.all([
      dockerode.listContainers({ all: true }),
      dockerode.listVolumes(),
    ]);
    const projects = [...containers, ...volumes].map(({ Labels: labels }) => labels?.['com.docker.compose.project']);
    return projects.filter((project) => project?.startsWith(`windtunnel-${systemId}-`)).length;
  };

  test(
    'is started, its services crash and come back, and nothing is left',
    async () => {
      const systemId = `file-${process.pid}`;
      const { running: cluster, members } = await launch({ store: 80 }, systemId);
      const ask = async () => (await fetch(`http://${members.at(-1)?.address}/healthz`)).text();
      expect(await ask()).toBe('ok');
      expect(await cluster.processes.crash('store')).toBe('SIGKILL');
      await expect(ask()).rejects.toThrow('fetch failed');
      await cluster.processes.restart('store');
      expect(await ask()).toBe('ok');
      expect(await left(systemId)).toBe(2);
      await cluster.stop();
      expect(await left(systemId)).toBe(0);
    },
    TIMEOUT_MS,
  );

  test(
    'leaves a running project of the same file as it was, with all that has a fixed name',
    async () => {
      const name = `shop${process.pid}`;
      for (const each of ['bound', 'device', 'app']) mkdirSync(join(folder, each));
      writeFileSync(join(folder, 'app/writer.js'), WRITER);
      writeFileSync(join(folder, 'app/Dockerfile'), `FROM ${image.name}\nCOPY writer.js /\n`);
      const base = { build: './app', image: name, command: ['node', '/writer.js'], stop_signal: 'SIGKILL' };
      writeFileSync(join(folder, 'base.yml'), JSON.stringify({ services: { base } }));
      const file = (missing: string): string => `services:
  api:
    extends: { file: base.yml, service: base }
    container_name: ${name}
    environment: { WHO: '\${WHO}', HOST: ${name}, ODD: '1e3' }
    volumes: ['named:/named', './bound:/bound', 'device:/device', './${missing}:/missing']
    networks: [front]
volumes:
  named: { name: ${name} }
  device: { driver_opts: { type: none, o: bind, device: ${folder}/device } }
networks: { front: { name: ${name} } }
`;
      writeFileSync(join(folder, 'compose.yml'), file('made'));
      writeFileSync(join(folder, '.env'), 'WHO=developer\n');
      const theirs = [...((await composeProgram()) ?? []), '--project-name', name, '--file', 'compose.yml'] as const;
      const run = (...words: string[]) => runCompose([...theirs, ...words] as [string, ...string[]], folder);
      await using cleanup = new AsyncDisposableStack();
      cleanup.defer(async () => void (await run('down', '--volumes', '--rmi', 'all')));
      await run('up', '--detach');
      await expect.poll(() => readdirSync(join(folder, 'made')), { timeout: 60_000 }).toEqual(['developer']);
      writeFileSync(join(folder, 'compose.yml'), `\uFEFF${file('absent').replaceAll('\n', '\r\n')}`);
      writeFileSync(join(folder, '.env'), 'WHO=run\n');
      writeFileSync(join(folder, 'app/writer.js'), `${WRITER}// changed`);
      const state = (): unknown[] => [
        docker('inspect', '--type=container', '--format={{.Id}} {{.State.StartedAt}} {{.State.Status}}', name),
        docker('inspect', '--type=image', '--format={{.Id}}', name),
        docker('inspect', '--type=network', '--format={{.Id}}', name),
        docker('exec', name, 'ls', '/named', '/bound', '/device'),
        readdirSync(folder).filter((each) => !each.endsWith('.log')),
        readFileSync(join(folder, 'bound/developer'), 'utf8'),
      ];
      const before = state();

      const { running: cluster, members } = await launch({ api: 80 }, name);
      cleanup.defer(() => cluster.stop());
      const answer: unknown = await (await fetch(`http://${members.at(-1)?.address}`)).json();
      expect(answer).toEqual([[[], ['developer'], ['developer'], []], '1e3']);
      await cluster.stop();
      expect(state()).toEqual(before);
      expect([await left(name), docker('image', 'ls', '--quiet', `windtunnel-${name}-*`)]).toEqual([0, '']);
    },
    TIMEOUT_MS,
  );

  test(
    'without the service that the scenario names is refused, and nothing is left',
    async () => {
      const systemId = `none-${process.pid}`;
      await expect(launch({ stor: 80 }, systemId)).rejects.toThrow("the compose file has no service 'stor'");
      expect(await left(systemId)).toBe(0);
    },
    TIMEOUT_MS,
  );
});
