import { expect, test } from 'vitest';
import { explainTakenPort, listFixedPorts, START_FAILURE } from './publishing.ts';

const fixedPorts = listFixedPorts({ services: { api: { ports: ['8080', '127.0.0.1:5000:80', '9000-9010:90'] } } });
const taken = (port: number) => new Error(`${START_FAILURE}: listen tcp4 0.0.0.0:${port}: bind: address already in use`);

test('a fixed port of the file that is in use gets advice', () => {
  expect(() => explainTakenPort(taken(5_000), fixedPorts)).toThrow('the port 5000, which the compose file publishes, is in use');
});

test.each([32_806, 9_003])('the port %i, which the engine chose, keeps the error that leads to another launch', (port) => {
  expect(() => explainTakenPort(taken(port), fixedPorts)).toThrow(taken(port).message);
});
