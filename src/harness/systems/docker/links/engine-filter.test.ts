import { once } from 'node:events';
import { rmSync } from 'node:fs';
import { createServer, request } from 'node:http';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { expect, onTestFinished, test } from 'vitest';
import { makeTemporaryFolder } from '../../../../runtime/temporary-folder.ts';
import { HIDDEN_LABEL, NOT_EXPOSED, PROJECT_LABEL } from '../hidden-settings.ts';
import { EngineFilter } from './engine-filter.ts';

const RESTORED = { [PROJECT_LABEL]: 'run', route: '/a' };
const CONTAINERS = [
  { Id: 'own', Labels: { [PROJECT_LABEL]: 'run', ...NOT_EXPOSED, [HIDDEN_LABEL]: '{"labels":{"route":"/a"},"env":["A=1"]}' } },
  { Id: 'users', Labels: { [PROJECT_LABEL]: 'shop', route: '/a' } },
  { Id: 'made', Labels: null },
];

/** Starts the filter before a mock of the engine. */
async function start() {
  const folder = makeTemporaryFolder('test');
  const [engine, listen] = [join(folder, 'e'), join(folder, 'f')];
  const changes: string[] = [];
  const mock = createServer(({ url = '', method }, response) => {
    const [, kind, id] = url.replace('/v1.44', '').split(/[/?]/);
    if (method === 'POST') changes.push(url);
    const events = CONTAINERS.map(({ Id, Labels }) =>
      JSON.stringify({ Type: 'container', Actor: { ID: Id, Attributes: Labels } }),
    );
    const one = { Id: id === 'create' ? 'made' : id, Config: { Labels: CONTAINERS.find(({ Id }) => Id === id)?.Labels } };
    response.end(kind === 'events' ? events.join('\n') : JSON.stringify(id === 'json' ? CONTAINERS : one));
  });
  await once(mock.listen(engine), 'listening');
  const filter = await new EngineFilter({ engine, listen, project: 'run', names: { 'shop-db': 'db' } }).listen();
  onTestFinished(() => {
    for (const server of [mock, filter]) server.close();
    rmSync(folder, { recursive: true });
  });
  const ask = async (path: string, method = 'GET'): Promise<unknown> => {
    const [reply] = await once(request({ socketPath: listen, path, method, agent: false }).end(), 'response');
    return JSON.parse(await text(reply));
  };
  return { ask, changes };
}

test("lists, inspections and events have only the run's containers, with their settings", async () => {
  const { ask } = await start();
  expect(await ask('/v1.44/containers/json')).toEqual([{ Id: 'own', Labels: RESTORED }]);
  expect(await ask('/containers/own/json')).toEqual({ Id: 'own', Config: { Labels: RESTORED, Env: ['A=1'] } });
  expect(await ask('/v1.44/events')).toEqual({ Type: 'container', Actor: { ID: 'own', Attributes: RESTORED } });
  expect(await ask('/containers/json?filters={"label":{"route=/a":true}}')).toHaveLength(1);
  expect(await ask('/containers/json?filters={"label":["other"]}')).toEqual([]);
});

test("a member acts on the run's containers and on those that it made, but not on the user's", async () => {
  const { ask, changes } = await start();
  for (const path of ['users/restart', 'shop-db/restart', 'made/stop', 'create', 'made/start'])
    await ask(`/containers/${path}`, 'POST');
  expect(changes).toEqual(['/containers/own/restart', '/containers/create', '/containers/made/start']);
});
