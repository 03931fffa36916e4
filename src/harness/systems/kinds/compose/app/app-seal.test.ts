import { createServer } from 'node:net';
import { expect, test } from 'vitest';
import { listen } from '../../../../../runtime/listen.ts';
import { compose, composeFileSchema } from '../options.ts';
import { outlineOf, outlineProblems, withApp } from '../outline.ts';
import { toSettings } from '../seal/settings.ts';
import { checkAppSeal, refuseContainerCallers } from './app-seal.ts';

const makeShared = (port?: number) =>
  composeFileSchema.parse(compose('.', port ? { app: port } : {}, { app: { command: 'npm start', network: 'shared' } }));

test('a shared network needs the port of the application, and all ports must be free', async () => {
  await using server = createServer();
  const taken = await listen(server);
  const check = (port: number | undefined, ports: string[]) =>
    checkAppSeal(makeShared(port), '.', { services: { db: { ports } } }, async () => []);
  await expect(check(undefined, [])).rejects.toThrow('Name it with --port');
  await expect(check(taken, [])).rejects.toThrow(`its port ${taken} is in use`);
  await expect(check(3000, [`${taken}:5432`])).rejects.toThrow(
    "would reach the program that listens there, and not the run's db",
  );
});

test('a container that would call the port of a private application on the machine is refused', () => {
  const settings = new Map([['proxy', toSettings('variable', { UPSTREAM: 'http://host.docker.internal:3000' })]]);
  expect(() => refuseContainerCallers(settings, 3000)).toThrow('--app-network shared');
  expect(() => refuseContainerCallers(settings, 3001)).not.toThrow();
});

test('a service of the file cannot have the name of the application', () => {
  const system = makeShared();
  expect(outlineProblems(withApp(outlineOf({ services: { app: {} } }), system), system).join()).toContain('`without`');
});
