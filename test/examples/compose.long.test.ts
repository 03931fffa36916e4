// Runs examples/compose, and the scenario that `init --compose` writes for its file. Needs a Docker
// engine, Docker Compose, and the images that .ci/base-image and .ci/example-images make.

import { spawnSync } from 'node:child_process';
import { cpSync, existsSync, globSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { beforeEach, expect, test } from 'vitest';
import { scenarioFolder } from '../../src/cli/testing/scenario-folder.ts';
import { uncomment } from '../../src/cli/testing/uncomment.ts';
import { installed } from '../../src/cli/testing/windtunnel.ts';
import { composeProgram } from '../../src/harness/systems/kinds/compose/compose-program.ts';
import { ALLOW_OUTAGES } from '../../src/cli/testing/outages.ts';

const EXAMPLES = installed().examples;
const PACKAGES = join(EXAMPLES, 'node_modules');
const TIMEOUT_MS = 300_000;

function whatIsMissing(): string | undefined {
  if (composeProgram() === undefined) return 'Docker Compose is not installed';
  if (!existsSync(PACKAGES)) return 'its packages are missing: npm ci --prefix examples';
  const { status } = spawnSync('docker', ['image', 'inspect', 'node:26-bookworm-slim', 'postgres:15']);
  return status === 0 ? undefined : 'no Docker engine has its images: run .ci/base-image and .ci/example-images';
}

const missing = whatIsMissing();

const folder = scenarioFolder('compose-example');
beforeEach(({ skip }) => skip(missing !== undefined, missing));

/** A copy in which the API's packages are installed, because its build reaches no registry. */
function copyOfExample(): string {
  const copy = join(folder.path, 'shop');
  cpSync(join(EXAMPLES, 'compose'), copy, { recursive: true });
  symlinkSync(PACKAGES, join(folder.path, 'node_modules'));
  for (const name of globSync('{pg*,postgres-*,split2,xtend}', { cwd: PACKAGES }))
    cpSync(join(PACKAGES, name), join(copy, 'api/node_modules', name), { recursive: true });
  return copy;
}

async function windtunnel(...args: string[]) {
  const running = folder.start(args, { cwd: folder.path });
  return { code: (await running.ended).code, output: running.out() + running.err() };
}

/** Runs a scenario without its own thresholds, which a slow machine may miss. */
async function resultOf(scenario: string) {
  const [wrapper, source] = [join(dirname(scenario), 'lenient.scenario.ts'), `./${basename(scenario)}`];
  writeFileSync(
    wrapper,
    `import scenario from '${source}';
    export * from '${source}';
    export default { ...scenario, thresholds: ${JSON.stringify(ALLOW_OUTAGES)} };`,
  );
  const { code, output } = await windtunnel('run', wrapper, '--results', 'results');
  expect(code, output).toBe(0);
  const [result] = (await folder.resultOf(join(folder.path, 'results'))).scenarios;
  return { result, output, proven: result?.faults.filter(({ proof }) => proof.proven).map(({ kind }) => kind) };
}

test(
  'PostgreSQL confirms the partition and the latency, and no order is lost',
  { tags: 'nightly', timeout: TIMEOUT_MS },
  async () => {
    const { result, output, proven } = await resultOf(join(copyOfExample(), 'orders.scenario.ts'));
    expect(proven?.toSorted(), output).toEqual(['count-orders', 'crash', 'latency', 'partition', 'time-transactions']);
    const counted = result?.faults.find(({ kind }) => kind === 'count-orders');
    expect(counted?.proof.observations.join()).toMatch(/it got 0 from it, and [1-9]\d* from the others/);
    expect(result?.verdicts.correct, output).toBe('valid');
  },
);

const EXTRA =
  "services: { api: { deploy: { replicas: 1 } }, mailer: { image: 'node:26-bookworm-slim', profiles: [mail], init: true, command: sleep 600 } }";
const INIT = ['init', 'load/shop.scenario.ts', '--compose', 'shop/compose.yaml', '--compose', "shop/it's $more.yaml"];

function initFromTwoFiles() {
  writeFileSync(join(copyOfExample(), "it's $more.yaml"), EXTRA);
  mkdirSync(join(folder.path, 'load'));
  return windtunnel(...INIT, '--compose-profile', 'mail');
}

test(
  'init --compose writes a scenario from several files with a profile, and overwrites nothing',
  async () => {
    const written = await initFromTwoFiles();
    expect(written).toEqual({ code: 0, output: expect.stringMatching(/for api, db, mailer\n.*asks api for \/healthz/) });
    const source = readFileSync(join(folder.path, 'load/shop.scenario.ts'), 'utf8');
    expect(await windtunnel(...INIT)).toEqual({ code: 1, output: expect.stringContaining('nothing is overwritten') });
    expect(readFileSync(join(folder.path, 'load/shop.scenario.ts'), 'utf8')).toBe(source);
    writeFileSync(join(folder.path, 'shop/compose.override.yaml'), EXTRA);
    const alone = await windtunnel('init', 'alone.scenario.ts', '--compose', 'shop/compose.yaml');
    expect(alone.output).toContain('shop/compose.override.yaml is left out');
  },
  TIMEOUT_MS,
);

test('the scenario of init --compose runs with its commented faults', { tags: 'nightly', timeout: TIMEOUT_MS }, async () => {
  expect(await initFromTwoFiles()).toMatchObject({ code: 0 });
  expect(uncomment(join(folder.path, 'load/shop.scenario.ts'))).toBe(3);
  const { proven, output } = await resultOf(join(folder.path, 'load/shop.scenario.ts'));
  expect(proven?.toSorted(), output).toEqual(['crash', 'latency', 'partition']);
});
