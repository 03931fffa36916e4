import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { huntSchema } from '../../harness/result/documents/hunt.ts';
import { scenarioFolder } from '../testing/scenario-folder.ts';

const folder = scenarioFolder('hunt');

/** It keeps its set in a file. The planted bug: it reads the file again without its last line. */
const SERVER = `
  import { appendFileSync, existsSync, readFileSync } from 'node:fs';
  import { createServer } from 'node:http';
  const [, , data, flaw] = process.argv;
  const file = data + '/votes';
  if (flaw === 'refuses' && existsSync(file)) throw new Error('the log is damaged');
  const votes = existsSync(file) ? readFileSync(file, 'utf8').trim().split('\\n').slice(0, -1) : [];
  createServer(({ url, method }, response) => {
    if (method === 'POST') appendFileSync(file, votes[votes.push(url.slice(1)) - 1] + '\\n');
    response.end(JSON.stringify(votes));
  }).listen(process.env.PORT, '127.0.0.1');`;

/** The command names the server by a path from the scenario's folder, where no try lies. */
function write(flaw: string, more = ''): string {
  writeFileSync(join(folder.path, 'server.mjs'), SERVER);
  return folder.writeOwn(`
    system: { kind: 'processes', services: { db: { command: ({ data }) => [process.execPath, 'server.mjs', data, '${flaw}'] } } },
    warmup: '0s', recovery: '1s', operationTimeout: '20s', ${more}
    loads: { votes: { executor: 'constant-arrival-rate', rate: 4, duration: '5s', preAllocatedVUs: 20, workload: {
      kind: 'set', convergeWithin: '0s',
      client: ({ http }) => ({ add: (vote) => http.post('/' + vote), readAll: async () => (await http.get('/')).json() }),
    } } }`);
}

function huntIn(results: string) {
  const path = join(results, readdirSync(results)[0] ?? '');
  return { path, ...huntSchema.parse(JSON.parse(readFileSync(join(path, 'hunt.json'), 'utf8'))) };
}

test('a hunt finds a planted bug, shrinks it to its fault, and leaves a file that repeats it', { timeout: 400_000 }, async () => {
  const args = ['--faults=pause,crash', '--duration=10s', '--shrink=15s', '--repeats=1', '--seed=7', '--save=bug.scenario.ts'];
  const hunting = folder.start(['hunt', write('forgets'), ...args], { cwd: folder.path });
  expect((await hunting.ended).code, hunting.err()).toBe(95);

  const { path, tries, failure } = huntIn(join(folder.path, 'results'));
  expect(failure).toMatchObject({ kind: 'acknowledged-writes of set: lost', repeats: { failed: 1, runs: 1 } });
  expect(tries[(failure?.first ?? 0) - 1]?.planned.length).toBeGreaterThan(1);
  expect(tries.at(-1)?.planned).toMatchObject([{ kind: 'crash' }]);
  const failed = tries.flatMap(({ outcome, number }) => (outcome === 'failed' ? [`try-${number}`] : []));
  expect(readdirSync(path).sort()).toEqual(['hunt.json', 'smallest.scenario.ts', ...failed].sort());
  expect(hunting.out()).toContain('failed in 1 of 1 run');
  expect(existsSync(join(folder.path, /report +(\S+)/.exec(hunting.out())?.[1] ?? 'none'))).toBe(true);

  const repeat = /repeat +npx --no-install windtunnel (run \.\/bug\.scenario\.ts .*)/.exec(hunting.out())?.[1]?.split(' ') ?? [];
  const again = folder.start(repeat, { cwd: folder.path });
  expect((await again.ended).code, again.out()).toBe(95);
});

test('a member that does not start again is found, and Ctrl-C keeps it with its last lines', { tags: 'nightly' }, async () => {
  const scenario = write('refuses', "faults: [{ kind: 'crash', target: 'db', at: '3s', duration: '500ms' }],");
  const hunting = folder.start(['hunt', scenario], { cwd: folder.path });
  await hunting.printed(/try 2, shrinking/);
  hunting.child.kill('SIGINT');
  expect((await hunting.ended).code, hunting.err()).toBe(99);

  const { path, status, failure } = huntIn(join(folder.path, 'results'));
  expect([status, failure?.kind]).toEqual(['interrupted', 'a member of db does not start again']);
  expect(readdirSync(path).sort()).toEqual(['hunt.json', 'smallest.scenario.ts', 'try-1']);
  const [result] = JSON.parse(readFileSync(join(path, 'try-1', 'run.json'), 'utf8')).scenarios;
  expect(result.casualties[0].lastLines.join('\n')).toContain('the log is damaged');
  expect(result.invalid.join()).not.toMatch(/not proven|by itself|final read/);
});
