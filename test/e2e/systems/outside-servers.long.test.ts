// The survey and the growth test beside a server outside the run. The right counts are those of the mock.

import { globSync, readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { whyNoCompose } from '../../../src/harness/systems/kinds/compose/testing/versions.ts';
import { baseImage } from '../../../src/harness/systems/testing/base-image.ts';
import { ITERATIONS, makeWritingProject, type ProjectOptions } from './testing/writing-project.ts';

const image = await baseImage();
const NIGHTLY = { tags: 'nightly' };
const RUN = ['run', 'compose.yaml', '--script', 'load.js'];
const makeProject = (options: Partial<ProjectOptions> = {}) =>
  makeWritingProject({ image: image.name, runsIn: 'a container', ...options });

describe.skipIf((image.problem ?? whyNoCompose()) !== undefined)('an outside server', { timeout: 400_000 }, () => {
  test('gets downloads and the load, and its route is listed with the flag that allows it', async () => {
    const { run, received, mockPort } = await makeProject({ settings: { downloads: true } });
    const { code, output, result } = await run([...RUN, '--setup', 'api: node app.cjs fill']);
    expect(code, output).toBe(0);
    expect(received.tcp).toEqual({ '/download': 2, '/fill': 1, '/order': ITERATIONS });
    const address = result?.outside?.connections[0]?.address;
    expect(address).toBe(`localhost:${mockPort}`);
    expect(result?.survey?.routes.map(({ figures, outside }) => [figures !== undefined, outside])).toEqual([
      [true, undefined],
      [false, [address]],
    ]);
    expect(output).toContain(`it needs ${address}`);
    expect(output).toContain(`--allow-outside ${address}`);
  });

  test("gets a script's setup once", NIGHTLY, async () => {
    const { run, write, script, received, mockPort } = await makeProject();
    const setup = `options.hosts = { 'login.test': '127.0.0.1' };
      export function setup() { http.post('http://login.test:${mockPort}/users'); }`;
    write('load.js', `${script}\n${setup}`);
    const { code, output, result } = await run(RUN);
    expect(code, output).toBe(0);
    expect(received.tcp).toEqual({ '/users': 1, '/order': ITERATIONS });
    expect(result?.configuration['passes']).toBe('combined');
    expect(output).toContain(`--allow-outside localhost:${mockPort}`);
  });

  test('gets the survey once it is allowed', NIGHTLY, async () => {
    const { run, received, mockPort, socketPath } = await makeProject({ hasSocket: true });
    const { code, output, result } = await run([...RUN, '--allow-outside', `localhost:${mockPort},${socketPath}`]);
    expect(code, output).toBe(0);
    expect(result?.outside).toBeUndefined();
    expect(result?.survey?.routes.map(({ failed }) => failed)).toEqual([0, 0]);
    expect(received.tcp['/order']).toBeGreaterThan(2 * ITERATIONS);
  });

  test('is no reason to blame a service that ends without it', NIGHTLY, async () => {
    const { run, received } = await makeProject({ settings: { onFailure: 'exit' }, service: { restart: 'always' } });
    const { code, output, result } = await run(RUN);
    expect(code, output).toBe(0);
    expect(result?.outside?.stoppedBecause).toContain('it ended while that was blocked');
    expect(received.tcp).toEqual({ '/order': ITERATIONS });
  });

  test('is no excuse for the crash of a service that works without it', NIGHTLY, async () => {
    const { run, received } = await makeProject({ settings: { onFailure: 'ignore', crashesAtOrder: ITERATIONS + 1 } });
    const { code, output } = await run(RUN);
    expect(code, output).toBe(96);
    expect(output).toMatch(/a fault of its own.*in the survey, api ended by itself/);
    expect(received.tcp).toEqual({ '/order': ITERATIONS });
  });

  test('is awaited only once by the single requests of a route that hangs without it', NIGHTLY, async () => {
    const { run, top, mockPort } = await makeProject({ settings: { onFailure: 'hang' } });
    const { code, output, result } = await run([...RUN, '--passes', 'timed', '--grow-with', 'api: node app.cjs seed {size}']);
    expect(code, output).toBe(0);
    expect(result?.dataGrowth?.routes.map(({ open }) => open)).toEqual([
      undefined,
      expect.stringContaining(`it needs localhost:${mockPort}`),
    ]);
    const [log = ''] = globSync(`${top}/shop/results/*/growth/*/api.log`);
    expect(readFileSync(log, 'utf8').match(/a request hangs/g)).toHaveLength(1);
  });

  test('gets only the short load of --passes survey', NIGHTLY, async () => {
    const { run, received } = await makeProject();
    const { code, output, result } = await run([...RUN, '--passes', 'survey', '--strict']);
    expect(code, output).toBe(0);
    expect(result?.survey?.routes).toHaveLength(2);
    expect(received.tcp).toEqual({ '/order': ITERATIONS });
  });

  const GENERATED = ['--openapi', 'openapi.json', '--rate', '20', '--duration', '2s', '--warmup', '0s'];

  test('gets the generated writes of the load with --writes, but not their trial', NIGHTLY, async () => {
    const { run, received } = await makeProject();
    const { code, output, result } = await run(['run', 'compose.yaml', ...GENERATED, '--writes']);
    expect(code, output).toBe(0);
    expect(received.tcp).toEqual({ '/order': result?.requests?.find(({ name }) => name === 'POST /orders')?.count ?? NaN });
  });

  const ON_HOST = { runsIn: 'the host' } as const;
  const WAYS: Record<string, { options: Partial<ProjectOptions>; flags?: string[]; hasFirewall?: false; because: string }> = {
    'a shared network': { options: ON_HOST, flags: ['--app-network', 'shared'], because: "app shares this machine's network" },
    'a machine without namespaces': { options: { ...ON_HOST, account: 'a user without namespaces' }, because: 'app shares' },
    'a container': { options: {}, because: 'api connects to localhost:' },
    'a container without a firewall': { options: {}, hasFirewall: false, because: 'the connections of api' },
    'an allowed server': { options: {}, flags: ['--allow-outside', 'localhost'], because: '--allow-outside names a server' },
  };

  for (const [way, { options, flags = [], hasFirewall = true, because }] of Object.entries(WAYS))
    test(`gets no generated write through ${way}`, way === 'a shared network' ? {} : NIGHTLY, async () => {
      const { run, system, received } = await makeProject(options);
      const env = hasFirewall ? {} : { WINDTUNNEL_SWITCH_IMAGE: image.name };
      const { code, output } = await run(['run', ...system, ...flags, ...GENERATED], env);
      expect(received.tcp).toEqual({});
      expect(code, output).toBe(0);
      expect(output).toContain(`POST /orders is left out: it may write outside the run, because ${because}`);
    });

  test('gets no generated write from the gate', NIGHTLY, async () => {
    const { run, received } = await makeProject();
    const { output } = await run(['gate', 'compose.yaml', '--openapi', 'openapi.json', '--base', 'main', '--counts-only']);
    expect(output).toContain('The load was planned with 1 of 2 operations');
    expect(received.tcp).toEqual({});
  });

  test('gets no generated write that a container passes on only after the trial', NIGHTLY, async () => {
    const { run, received, mockPort } = await makeProject({ settings: { keepsFirstOrders: 20, onFailure: 'ignore' } });
    const { code, output, result } = await run(['run', 'compose.yaml', ...GENERATED, '--passes', 'timed']);
    expect(received.tcp).toEqual({});
    expect(code, output).toBe(0);
    expect(result?.requests?.find(({ name }) => name === 'POST /orders')?.count).toBeGreaterThan(20);
    expect(output).toContain(`api connects to localhost:${mockPort}, which is outside the run. That was blocked`);
  });

  test.for([
    ['a container without a firewall', { runsIn: 'a container' }, []],
    ['a shared network', { runsIn: 'the host' }, ['--app-network', 'shared']],
  ] as const)('stops the survey and the growth test at the first request from %s', NIGHTLY, async ([, options, flags]) => {
    const { run, system, received } = await makeProject(options);
    // The base image has no nft.
    const env = { WINDTUNNEL_SWITCH_IMAGE: image.name };
    const { code, output, result } = await run(['run', ...system, ...flags, '--script', 'load.js', '--grow'], env);
    expect(code, output).toBe(96);
    expect(result?.outside?.connections).toMatchObject([{ blocked: false }]);
    expect(result?.dataGrowth?.remedy).toContain('--allow-outside');
    expect(result?.totals.ok).toBe(ITERATIONS);
    expect(received.tcp['/order']).toBeLessThanOrEqual(ITERATIONS + 1);
  });
});
