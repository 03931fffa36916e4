import { mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { Resilience } from '../../harness/result/documents/resilience.ts';
import { scenarioFolder } from '../testing/scenario-folder.ts';
import { windtunnelHere } from '../testing/windtunnel.ts';

const SHOP = 'examples/fragile-shop/shop.scenario.ts';
const folder = scenarioFolder('resilience');

test.for([
  ['', 1, 'resilience takes one scenario'],
  ['compose.yaml', 1, 'a compose file requires --url'],
  ['compose.yaml --url http://localhost/a', 1, '--url takes a path such as /orders'],
  ['compose.yaml', 1, 'windtunnel init --compose ./compose.yaml'],
  ['compose.yaml a.ts --url /a', 1, 'compose.yaml cannot be combined with a.ts'],
  ['compose.yaml --url /a --script load.js', 1, 'give --url or --script, not both'],
  ['compose.yaml --script none.js', 1, '--script names none.js, which is not a file'],
  ['compose.yaml --openapi api.yaml -X POST', 1, '--request applies only to --url'],
  [`${SHOP} --script load.js`, 1, '--script requires a compose file'],
  ['compose.yaml --url /a --port 80', 1, '--port requires --service'],
  ['compose.yaml --url /a -H Host', 1, "--header takes 'Name: value'"],
  ['none.yaml other.yaml --url /a', 104, 'init --compose ./none.yaml --compose ./other.yaml'],
  [`${SHOP} -X POST`, 1, '--request requires a compose file'],
  [`${SHOP} --skip db=orders`, 104, "--skip 'db=orders' must name failure tests"],
  [`${SHOP} --url /a`, 1, '--url requires a compose file'],
  [`${SHOP} --timeout 10ms`, 1, '--timeout must be from 1.0s to 5m00s'],
  [`${SHOP} --reporter openmetrics`, 1, 'cannot write the format openmetrics'],
  [`${SHOP} --only db:silnet`, 104, "did you mean 'silent'"],
  [`${SHOP} --only db=orders`, 104, 'must name failure tests, and no operation'],
  [`${SHOP} --optional redis`, 104, "optional 'redis': 'redis' is not one of db, cache, api"],
  [`${SHOP} --accept db`, 104, "'db' is not one of wrong-results, dies"],
  ['steady', 104, 'requires a system of processes(), containers() or compose()'],
] as const)('resilience %s is refused, and leaves no result', { tags: 'heavy' }, async ([args, code, message]) => {
  mkdirSync(join(folder.path, 'resilience'));
  const ended = await windtunnelHere('resilience', ...args.split(' ').filter(Boolean), '--results', folder.path);
  expect([ended.code, ended.err]).toEqual([code, expect.stringContaining(message)]);
  expect(readdirSync(join(folder.path, 'resilience'))).toEqual([]);
});

test('compare finds matrices by commit and by path', async () => {
  const write = (id: string, state: 'ok' | 'fails'): string => {
    const cells = [{ operation: 'GET /', state, text: state }];
    const result: Resilience = {
      schema: 'windtunnel-resilience',
      schemaVersion: 2,
      id,
      scenario: 'shop',
      status: 'complete',
      startedAt: '2026-12-28T00:00:00.000Z',
      elapsedMs: 1,
      timeoutMs: 1,
      recoveryMs: 1,
      operations: ['GET /'],
      rows: [
        { id: 'api:db:silent', subject: 'api -> db', failure: 'silent', outcome: 'passed', cells, weaknesses: [], runs: [] },
      ],
      notes: [],
      exitCode: 0,
    };
    const path = join(folder.path, 'resilience', id);
    mkdirSync(path, { recursive: true });
    writeFileSync(join(path, 'resilience.json'), JSON.stringify(result));
    return path;
  };
  const paths = [write('20261228T000000Z-aaaaaaa', 'ok'), write('20261228T000001Z-bbbbbbb', 'fails')];
  for (const args of [paths, ['aaaaaaa', 'latest', '--resilience', '--results', folder.path]]) {
    const { code, out } = await windtunnelHere('compare', ...args);
    expect([code, out]).toEqual([0, expect.stringContaining('api:db:silent `GET /`: ok → fails')]);
  }
});
