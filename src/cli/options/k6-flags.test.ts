import { readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import { expect, onTestFinished, test, vi } from 'vitest';
import { observeScriptOutputs } from '../../harness/run/observers/script-outputs.ts';
import { systemClock } from '../../runtime/clock.ts';
import { SCRIPT_FLAGS } from '../../harness/k6/given-variables.ts';
import { loadScript, writeFiles } from '../../harness/k6/testing/run-script.ts';
import { known } from '../../runtime/assert.ts';
import { rememberSecrets } from '../../runtime/secrets.ts';
import { parseInvocation } from '../command.ts';
import { K6_FLAGS, passFlagsToScripts, prepareScriptOutput } from './k6-flags.ts';

const parse = (line: string) => parseInvocation({ options: K6_FLAGS }, line.split(' '));

async function load(line: string, options = '{}', variables: Record<string, string> = {}) {
  for (const [name, value] of Object.entries({ ...variables, [SCRIPT_FLAGS]: '{}' })) vi.stubEnv(name, value);
  onTestFinished(() => void vi.unstubAllEnvs());
  await passFlagsToScripts(parse(line));
  return loadScript(`import 'k6'; export const options = ${options}; export default () => {}`);
}

/** Returns the function that gets the generators' samples. */
async function openOutputs(script) {
  const observer = await observeScriptOutputs(
    known(script, 'it is a script'),
    { print() {}, clock: systemClock },
    new AsyncDisposableStack(),
  );
  let add;
  await observer.attach({ generators: { watchPoints: (listener) => (add = listener) } });
  return add;
}

test('a flag overrides a variable, that the script, and that the configuration', async () => {
  const config = writeFiles({ 'k6.json': '\uFEFF{ "vus": 3, "stages": [{ "duration": "1s", "target": 9 }], "out": ["csv"] }' });
  const scenario = await load(
    `-c ${config} --summary-trend-stats avg,p(99) --tag a=1,2=3 --no-thresholds --include-system-env-vars=false`,
    "{ duration: '2s', insecureSkipTLSVerify: false, tags: { a: 0, b: __ENV.B ?? 'unset' }, thresholds: { none: ['x'] } }",
    { K6_SUMMARY_TREND_STATS: 'min', K6_INSECURE_SKIP_TLS_VERIFY: '1', B: 'set' },
  );
  expect(scenario).toMatchObject({
    loads: { default: { executor: 'constant-vus', vus: 3 } },
    clients: { http: { tls: { insecure: true } } },
    script: {
      columns: ['avg', 'p(99)'],
      thresholds: [],
      tags: { default: { a: '1,2=3', b: 'unset' } },
      outputs: [{ path: 'file.csv' }],
      notes: [],
    },
  });
});

test.each([
  ['-o influxdb=http://me:secret@db', /'influxdb' is not available; use --out json=FILE/],
  ['--summary-mode short', /--summary-mode \(K6_SUMMARY_MODE\) takes one of compact/],
  ['--no-thresholds=maybe', /takes one of false, true/],
  ['--tag build', /--tag takes NAME=VALUE/],
  ['--config none.json', /cannot read none.json/],
])('%s is refused', async (line, message) => {
  await expect(load(line)).rejects.toThrow(message);
});

test.for([
  ['opentelemetry', { K6_OTEL_EXPORTER_PROTOCOL: 'json' }, 'K6_OTEL_EXPORTER_PROTOCOL takes grpc or http/protobuf'],
  ['opentelemetry', { K6_OTEL_GRPC_EXPORTER_ENDPOINT: 'http://otel:4317' }, 'without a scheme'],
  ['experimental-opentelemetry', { K6_OTEL_EXPORT_INTERVAL: 'often' }, 'K6_OTEL_EXPORT_INTERVAL must be a duration'],
  ['experimental-prometheus-rw', { K6_PROMETHEUS_RW_SERVER_URL: 'prometheus:9090' }, 'must be an address such as http://'],
  ['experimental-prometheus-rw', { K6_PROMETHEUS_RW_TREND_STATS: 'p95' }, 'percentiles such as p(95)'],
  ['experimental-prometheus-rw', { K6_PROMETHEUS_RW_SIGV4_REGION: 'eu' }, 'K6_PROMETHEUS_RW_SIGV4_REGION is not available'],
] as const)('the output %s refuses %j', async ([output, variables, message]) => {
  await expect(load(`-o ${output}`, '{}', variables)).rejects.toThrow(message);
});

test('-a gets a note', async () => {
  expect((await load('-a localhost:6565')).script?.notes).toEqual([expect.stringContaining('--address serves no REST API')]);
});

test('a flag for scripts is refused without one', async () => {
  await expect(prepareScriptOutput(parse('--out json'), false)).rejects.toThrow(/requires a k6 script.*--reporter/);
});

test('the output csv has a column for each system tag, and no formula or password', async () => {
  const path = writeFiles({ 'out.gz': 'old' });
  const { script } = await load(`--out csv=fileName=${path},timeFormat=unix_milli`);
  const add = await openOutputs(script);
  add([['checks', 1_500, 1, { check: '=1,2', url: 'http://me:open-sesame@a/', team: 'x', zone: 'y' }]]);
  const [head = '', row] = String(gunzipSync(readFileSync(path))).split('\n');
  expect(head).toMatch(/^metric_name,timestamp,metric_value,check,(\w+,){12}url,extra_tags$/);
  expect(row).toMatch(/^checks,1500,1\.000000,"'=1,2",{13}http:\/\/(me:)?\*\*\*@a\/,team=x&zone=y$/);
});

test('an output keeps the value of --tag, unless its name says that it is secret', async () => {
  const [path, value] = [writeFiles({ 'out.csv': '' }), '7c1eb02d0ae598e9'];
  rememberSecrets([value]);
  const { script } = await load(`--out csv=${path} --tag commit=${value} --tag token=${value}`);
  const add = await openOutputs(script);
  add([['checks', 0, 1, { commit: value, token: value, other: value }]]);
  expect(readFileSync(path, 'utf8')).toContain(`,commit=${value}&token=***&other=***\n`);
});
