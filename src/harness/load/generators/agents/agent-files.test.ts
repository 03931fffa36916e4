import { rmSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { makeTemporaryFolder } from '../../../../runtime/temporary-folder.ts';
import { closedLoop, scenarioOf } from '../../users/testing/fake-server.ts';
import { located, shipmentOf } from './agent-files.ts';

const WORKLOADS = join(import.meta.dirname, '../../../workloads');

test('the files that workloads name are shipped, and found in the folder of the agent', async () => {
  const tls = { ca: join(WORKLOADS, 'testing/ca.pem') };
  const proto = join(WORKLOADS, 'grpc/testing/calls.proto');
  const { files, scenario } = await shipmentOf(
    scenarioOf({
      web: closedLoop(1, '5s', { workload: { kind: 'http', url: '/', tls } }),
      calls: closedLoop(1, '5s', { workload: { kind: 'grpc', proto, method: 'windtunnel.test.Calls/Unary' } }),
      elements: closedLoop(1, '5s', { workload: { kind: 'set' } }),
    }),
  );
  expect(files.map(({ path }) => path)).toEqual(expect.arrayContaining(['testing/ca.pem', 'grpc/testing/calls.proto']));
  expect(located(scenario, '/run').loads).toMatchObject({
    web: { workload: { tls: { ca: '/run/testing/ca.pem' } } },
    calls: { workload: { proto: '/run/grpc/testing/calls.proto' } },
    elements: { workload: { kind: 'set' } },
  });
});

test('files beyond the limit are refused, and the largest is named', async () => {
  const folder = makeTemporaryFolder('test');
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const ca = join(folder, 'ca.pem');
  writeFileSync(ca, '');
  const scenario = scenarioOf({ web: closedLoop(1, '5s', { workload: { kind: 'http', url: '/', tls: { ca } } }) });
  truncateSync(ca, 70 * 2 ** 20);
  await expect(shipmentOf(scenario)).rejects.toThrow(`total 70.0 MiB, but the limit for agents is 63 MiB; the largest is ${ca}`);
});
