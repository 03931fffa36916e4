import { expect, onTestFinished, test, vi } from 'vitest';
import { shipmentOf } from '../load/generators/agents/agent-files.ts';
import { GIVEN_NAMES } from './given-variables.ts';
import { loadScript } from './testing/run-script.ts';

const load = (options: string) =>
  loadScript(`import http from 'k6/http'; export const options = ${options}; export default () => {}`);

function setVariables(variables: Record<string, string>) {
  for (const [name, value] of Object.entries(variables)) vi.stubEnv(name, value);
  onTestFinished(() => void vi.unstubAllEnvs());
}

test('a variable of -e sets no option, but the script reads it', async () => {
  setVariables({ K6_VUS: '3', [GIVEN_NAMES]: 'K6_VUS' });
  const { loads } = await load("{ scenarios: { own: { executor: 'constant-vus', vus: __ENV.K6_VUS * 2, duration: '1s' } } }");
  expect(loads).toEqual({ own: expect.objectContaining({ vus: 6 }) });
});

test('agents get the variables of -e and the options, and no others', async () => {
  setVariables({ BASE_URL: 'http://a', OTHER: 'b', K6_VUS: '2', K6_CLOUD_TOKEN: 'c', [GIVEN_NAMES]: 'BASE_URL' });
  const scenario = await load('{}');
  expect((await shipmentOf(scenario)).scenario.script?.variables).toEqual({
    BASE_URL: 'http://a',
    K6_VUS: '2',
    [GIVEN_NAMES]: 'BASE_URL',
  });
  expect(scenario.script?.variables).toBeUndefined();
});

test('K6_VUS keeps the duration of a script whose scenarios are not set', async () => {
  setVariables({ K6_VUS: '3' });
  const { loads } = await load("{ scenarios: undefined, duration: '1s', rps: '10' }");
  expect(loads).toEqual({ default: expect.objectContaining({ executor: 'constant-vus', vus: 3 }) });
});

test('what changes neither the requests nor their addresses gets a note', async () => {
  setVariables({ K6_WEB_DASHBOARD: 'true' });
  expect((await load("{ dns: { ttl: '0' } }")).script?.notes).toEqual([
    expect.stringContaining('K6_WEB_DASHBOARD has no effect'),
    expect.stringContaining('options.dns has no effect'),
  ]);
});

test.each(["{ dns: { policy: 'onlyIPv6' } }", '{ tlsVersion: http.TLS_1_2 }'])('%s is refused', async (options) => {
  await expect(load(options)).rejects.toThrow(/options\.[\w.]+ is not available/);
});
