// Runs the commands whose other tests do not show them working in the installed package.

import { join } from 'node:path';
import { promisify } from 'node:util';
import { Server, ServerCredentials } from '@grpc/grpc-js';
import { loadSync } from '@grpc/proto-loader';
import { ReflectionService } from '@grpc/reflection';
import { protoPath, service } from 'grpc-health-check';
import { expect, onTestFinished, test } from 'vitest';
import { scenarioFolder } from '../../../src/cli/testing/scenario-folder.ts';
import { windtunnelIn } from '../../../src/cli/testing/windtunnel.ts';
import { baseImage } from '../../../src/harness/systems/testing/base-image.ts';
import { needing } from '../../../src/runtime/testing/loud-skips.ts';
import { writeSuite } from '../testing/small-suite.ts';

const folder = scenarioFolder('commands');
const hasEngine = needing('a Docker engine', (await baseImage()).problem === undefined, 'doctor');

test('grpc finds a method by reflection, and counts as the server does', async () => {
  let calls = 0;
  const server = new Server();
  onTestFinished(() => server.forceShutdown());
  server.addService(service, {
    check(_, respond) {
      calls++;
      respond(null, { status: 'SERVING' });
    },
  });
  new ReflectionService(loadSync(protoPath)).addToServer(server);
  const port = await promisify(server.bindAsync.bind(server))('127.0.0.1:0', ServerCredentials.createInsecure());
  const args = ['grpc', `127.0.0.1:${port}`, 'grpc.health.v1.Health/Check', '-n', '20', '--timeout', '1m'];
  const { code, out, err } = await windtunnelIn(folder.path, args);
  expect(code, out + err).toBe(0);
  const { scenarios } = await folder.resultOf(join(folder.path, 'results'));
  expect([scenarios[0]?.totals.ok, calls]).toEqual([20, 20]);
});

test("micro measures the project's benchmarks", async () => {
  writeSuite(folder.path, 2);
  const { code, out, err } = await windtunnelIn(folder.path, ['micro', '--time', '20ms']);
  expect(code, out + err).toBe(0);
  const { microbenchmarks } = await folder.resultOf(join(folder.path, 'results'));
  expect(microbenchmarks).toHaveLength(2);
});

test.skipIf(!hasEngine)('doctor finds the Docker engine', async () => {
  const { code, out } = await windtunnelIn(folder.path, ['doctor']);
  expect([code, out]).toEqual([0, expect.stringMatching(/Docker engine +\D{0,12}\d+\.\d+/)]);
});
