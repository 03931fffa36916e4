// A whole run against a compose file. Needs what systems/kinds/compose/launch.long.test.ts needs.

import { globSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import type { Run } from '../../../src/harness/result/schema.ts';
import { whyNoShop, writeShop } from '../../../src/harness/systems/kinds/compose/testing/shop.ts';
import { leftOf, whyNoCompose } from '../../../src/harness/systems/kinds/compose/testing/versions.ts';
import { baseImage } from '../../../src/harness/systems/testing/base-image.ts';
import { start } from '../../../src/cli/testing/windtunnel.ts';

const image = await baseImage();
const problem = image.problem ?? whyNoShop() ?? whyNoCompose();
if (problem !== undefined) process.stderr.write(`\n!!! SKIPPED: no run against a compose file: ${problem}\n\n`);

const API = 'Shop_api.v1';

const scenario = (
  name: string,
  target: string,
): string => `import { compose, defineScenario } from '@windtunnel/harness/scenario';
export default defineScenario({
  name: '${name}',
  description: 'A replica crashes.',
  system: compose('compose.yaml', { '${API}': { metrics: '/metrics' } }),
  warmup: '0s',
  recovery: '1s',
  loads: { pages: { executor: 'constant-arrival-rate', rate: 10, duration: '14s', preAllocatedVUs: 20, maxVUs: 140, workload: { kind: 'http', url: '/' } } },
  faults: [{ kind: 'crash', target: '${target}', at: '2s', duration: '1s' }],
  thresholds: { operations_failed: ['rate<1'] },
});`;

test.skipIf(problem !== undefined)(
  'the members of a compose file share the load, come back from a crash, and are observed',
  async () => {
    const [cwd, name] = [mkdtempSync(join(tmpdir(), 'windtunnel-compose-')), `shop${process.pid}`];
    onTestFinished(() => rmSync(cwd, { recursive: true, force: true }));
    writeShop(cwd, image.name, name);
    const run = async (target: string) => {
      writeFileSync(join(cwd, 'shop.ts'), scenario(name, target));
      const running = start(['run', 'shop.ts', '--results', 'results'], { cwd });
      return { ...(await running.ended), err: running.err(), all: running.out() + running.err() };
    };
    // Validation knows the members.
    expect((await run('migrate')).err).toMatch(/target must be one of .*Shop_api.v1-2, cache, client-1, not 'migrate'/);

    const { code, err, all } = await run(`${API}-1`);
    expect(code, all).toBe(0);
    expect(err).toContain(`the load's requests go to ${API}, port 8080`);
    expect(err).toContain('compose.override.yaml is not used');
    const [path = ''] = globSync(join(cwd, 'results/*/run.json'));
    const stored = readFileSync(path, 'utf8');
    const [result] = (JSON.parse(stored) as Run).scenarios;
    expect(stored).not.toContain('only-in-the-file');
    expect(result?.faults).toMatchObject([{ nodes: [`${API}-1`], proof: { proven: true } }]);

    // Each answer is Redis's count of the requests.
    const counts = [1, 2].map((at) => {
      const log = readFileSync(join(dirname(path), name, `${API}-${at}.log`), 'utf8');
      return [...log.matchAll(/answered (\d+)/g)].map(([, count]) => Number(count));
    });
    const { ok = 0, info = 0 } = result?.totals ?? {};
    expect(Math.max(...counts.flat())).toBeGreaterThanOrEqual(ok);
    expect(Math.max(...counts.flat())).toBeLessThanOrEqual(ok + info);
    expect(counts.map(({ length }) => length > 0)).toEqual([true, true]);

    const measured = result?.memberResources?.map(({ member }) => member);
    expect(measured).toEqual(expect.arrayContaining([`${API}-1`, `${API}-2`, 'cache', 'client-1']));
    expect(stored).toContain('served_total');
    expect(JSON.stringify(result?.traces)).toContain(API);
    expect(leftOf(name)).toEqual([]);
  },
  300_000,
);
