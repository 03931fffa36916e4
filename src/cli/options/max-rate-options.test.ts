import { expect, test } from 'vitest';
import { EXIT } from '../../runtime/exit-code.ts';
import { windtunnelHere } from '../testing/windtunnel.ts';

const HTTP = ['http', 'http://127.0.0.1:1/'];

test.for<[string[], string[]]>([
  [HTTP, ['--vus', '8']],
  [HTTP, ['--stage', '10s:50/s']],
  [
    ['grpc', '127.0.0.1:1', 'shop.Items/Get'],
    ['--iterations', '100'],
  ],
  [['run', 'steady'], ['--once']],
  [['run', 'steady'], ['--grow']],
])('%j refuses %j beside --find-max-rate', async ([command, flags]) => {
  const { code, err } = await windtunnelHere(...command, '--find-max-rate', ...flags);
  expect(err).toContain(`${flags[0]} cannot be used with --find-max-rate`);
  expect(code).toBe(EXIT.error);
});
