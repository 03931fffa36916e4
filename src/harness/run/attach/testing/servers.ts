// Containers for the tests of `attach`, started as a user's test starts them.

import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { GenericContainer, type StartedNetwork, type StartedTestContainer, Wait } from 'testcontainers';
import { onTestFinished, vi } from 'vitest';
import { discardFolder } from '../../../../runtime/clean-up.ts';
import { runProgram } from '../../../../runtime/program.ts';
import { makeTemporaryFolder } from '../../../../runtime/temporary-folder.ts';
import { baseImage } from '../../../systems/testing/base-image.ts';

export const { name: image, problem } = await baseImage();

export const HTTP = 8080;
export const ECHO = 7000;

/** `/ask/NAME` calls another container, `/bytes/N` sends N bytes, and any other path responds with 'ok'. */
export const SERVER = `
  net.createServer({ noDelay: true }, (socket) => socket.on('error', () => {}).pipe(socket)).listen(${ECHO});
  http.createServer(async ({ url }, response) => {
    const [, action, value] = url.split('/');
    if (action === 'bytes') return response.end(Buffer.alloc(Number(value)));
    if (action !== 'ask') return response.end('ok');
    const signal = AbortSignal.timeout(2000);
    response.end(await fetch('http://' + value + ':${HTTP}/', { signal }).then((reply) => reply.text(), () => 'failed'));
  }).listen(${HTTP}, () => console.log('ready'));`;

/** Starts a server without root, capabilities or network tools. */
export function startServer(alias: string, network?: StartedNetwork, ports = [HTTP, ECHO]): Promise<StartedTestContainer> {
  const container = new GenericContainer(image)
    .withCommand(['node', '-e', SERVER])
    .withUser('1234')
    .withDroppedCapabilities('ALL')
    .withExposedPorts(...ports)
    .withWaitStrategy(Wait.forLogMessage('ready'));
  return (network === undefined ? container : container.withNetwork(network).withNetworkAliases(alias)).start();
}

export function urlOf(container: StartedTestContainer, path = '/'): string {
  return `http://${container.getHost()}:${container.getMappedPort(HTTP)}${path}`;
}

export async function get(container: StartedTestContainer, path = '/'): Promise<string> {
  return (await fetch(urlOf(container, path))).text();
}

export interface Echo {
  readonly socket: Socket;
  /** All text that has come back so far. */
  heard(): string;
  /** Resolves when the text has come back. */
  say(text: string): Promise<void>;
}

/** Opens a connection to the mapped port of a container's echo server. */
export async function openEcho(container: StartedTestContainer): Promise<Echo> {
  const socket = connect({ host: container.getHost(), port: container.getMappedPort(ECHO), noDelay: true });
  onTestFinished(() => void socket.destroy());
  let heard = '';
  socket.on('error', () => {}).on('data', (data) => (heard += String(data)));
  const say = async (text: string): Promise<void> => {
    socket.write(text);
    while (!heard.endsWith(text)) await once(socket, 'data');
  };
  await say('hello');
  return { socket, heard: () => heard, say };
}

export async function docker(...args: string[]): Promise<string> {
  return (await runProgram(['docker', ...args])).trim();
}

/** Returns the devices, routes and rules of a container's network, as this machine's tools show them. */
export async function readNetwork(container: StartedTestContainer): Promise<string> {
  const pid = await docker('inspect', '--format', '{{.State.Pid}}', container.getId());
  const script = 'ip -brief -4 address; ip -4 route show table all; ip rule; nft list tables';
  return runProgram(['nsenter', `--net=/proc/${pid}/ns/net`, 'sh', '-ec', script]);
}

export function makeResultsFolder(): string {
  const folder = makeTemporaryFolder('results');
  onTestFinished(() => discardFolder(folder));
  return folder;
}

export function until<T>(check: () => T | Promise<T>): Promise<T> {
  return vi.waitFor(check, { timeout: 100_000, interval: 200 });
}
