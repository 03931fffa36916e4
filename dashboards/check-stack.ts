// `npm run check:stack` checks Grafana and Jaeger after a run of leader-crash on
// docker-compose.yml.

import { findRun } from '../src/harness/result/storage/find.ts';
import { readRun } from '../src/harness/result/storage/files.ts';
import { systemClock } from '../src/runtime/clock.ts';
import { Grafana } from './grafana-api.ts';
import { checkStack } from './stack-checks.ts';

const HELP = `Reads the panels of Grafana and a trace of Jaeger, and compares them with a result.

Usage: npm run check:stack [-- RESULT]     default: latest

The ports are those of docker-compose.yml: WINDTUNNEL_GRAFANA_PORT (3000), WINDTUNNEL_JAEGER_PORT (16686).
`;

const at = (variable: string, port: number) => `http://127.0.0.1:${process.env[variable] ?? port}`;

const [arg = 'latest'] = process.argv.slice(2);
if (arg.startsWith('-')) process.stdout.write(HELP);
else {
  const path = await findRun(arg, 'results', { clock: systemClock });
  const [result] = (await readRun(path)).scenarios;
  if (result === undefined) throw new Error(`${path} has no scenario`);
  const checks = await checkStack(result, {
    grafana: new Grafana(at('WINDTUNNEL_GRAFANA_PORT', 3_000)),
    jaegerUrl: at('WINDTUNNEL_JAEGER_PORT', 16_686),
    clock: systemClock,
  });
  for (const { what, seen, isRight } of checks) process.stdout.write(`${isRight ? '✓' : '✗'} ${what}: ${seen}\n`);
  if (checks.some(({ isRight }) => !isRight)) process.exitCode = 1;
}
