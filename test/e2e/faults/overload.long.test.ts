// Runs the overload rows of `windtunnel resilience` on broken and sound forms of a real service.
// @module-tag nightly

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { scenarioFolder } from '../../../src/cli/testing/scenario-folder.ts';
import { windtunnelIn } from '../../../src/cli/testing/windtunnel.ts';
import { kindsIn, runMatrix } from '../../examples/testing/matrix.ts';

const SERVICE = join(import.meta.dirname, 'testing', 'overloaded-service.mjs');
const OPTIONS = { timeout: 900_000 };
const folder = scenarioFolder('overload');

/** The load is a k6 script, whose iterations succeed even if their requests fail. Its one user gives no rate. */
function testForm(form: string, flags: string): ReturnType<typeof runMatrix> {
  writeFileSync(
    join(folder.path, 'load.js'),
    "import { sleep } from 'k6'; import http from 'k6/http'; export default () => { http.get('http://localhost/items'); sleep(0.2); };",
  );
  writeFileSync(
    join(folder.path, 'items.scenario.ts'),
    `import { k6Script, processes } from '@windtunnel/harness/scenario';
    const command = (program) => [process.execPath, ${JSON.stringify(SERVICE)}, program];
    export default {
      name: '${folder.scenario}',
      description: 'An API whose store serves 30 calls a second.',
      operationTimeout: '10s',
      system: processes({
        store: { command: command('store') },
        cache: { command: command('cache'), env: ({ data }) => ({ MARKER: data + '.started' }) },
        api: { command: command(process.env.WEAKNESS), env: ({ address }) => ({ STORE: address('store'), CACHE: address('cache') }) },
      }),
      loads: k6Script('./load.js'),
    };`,
  );
  return runMatrix(folder.path, form, ['./items.scenario.ts', ...flags.split(' ')]);
}

test.for([
  // The surge exceeds the store's capacity, but its queue stays far below the 2 s after which callers try again.
  ['queues', '--only=surge --rate=12'],
  // A stall makes callers try up to four times. This is the highest rate at which the store can serve all attempts. At 12, the
  // queue reaches about 2 s, and chance decides whether it drains.
  ['queues', '--only=stall --rate=7'],
  ['sheds', '--only=stall,surge'],
  ['limits-misses', '--only=cold-cache --rate=50'],
] as const)('the API that %s passes with %s', OPTIONS, async ([form, flags]) => {
  const { code, output } = await testForm(form, flags);
  expect(code, output).toBe(0);
});

test.for([
  ['retries', '--only=stall --rate=12'],
  ['loads-all-misses', '--only=cold-cache --rate=50'],
] as const)('the API that %s stays overloaded with %s', OPTIONS, async ([form, flags]) => {
  const { code, result, output } = await testForm(form, flags);
  expect([code, kindsIn(result)], output).toEqual([99, ['stays-overloaded']]);
});

test(
  'a queue without a limit stays overloaded near its capacity, and its scenario fails until it sheds load',
  OPTIONS,
  async () => {
    const { result, output } = await testForm('queues', '--only=surge');
    expect(kindsIn(result), output).toEqual(['stays-overloaded']);
    expect(output).toMatch(/send (1[7-9]|2[0-3])\S* requests a second, 70% of the capacity/);
    const args = result.rows[0]?.weaknesses[0]?.repeat.command.split(' ').slice(3) ?? [];
    const runs = await Promise.all(['queues', 'sheds'].map((form) => windtunnelIn(folder.path, args, { WEAKNESS: form })));
    expect(
      runs.map(({ code }) => code),
      runs.map(({ out, err }) => out + err).join(),
    ).toEqual([99, 0]);
  },
);
