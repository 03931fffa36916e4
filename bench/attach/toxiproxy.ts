// Toxiproxy in a container, with one proxy.

import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { GenericContainer, type StartedNetwork, type StartedTestContainer, Wait } from 'testcontainers';
import { findProgram } from '../../src/harness/systems/members/find-program.ts';
import { assert } from '../../src/runtime/assert.ts';
import { runProgram } from '../../src/runtime/program.ts';
import { IMAGE } from './traffic.ts';

export const PROXY_PORT = 8666;
const API_PORT = 8474;
const VERSION = 'v2.12.0';

/** Resolves with the path of Toxiproxy's server. Go keeps what it has built. */
export async function buildToxiproxy(): Promise<string> {
  const installed = findProgram('toxiproxy-server', process.env['PATH'] ?? '', '/');
  if (installed !== undefined) return installed;
  const folder = join((await runProgram(['go', 'env', 'GOCACHE'])).trim(), `toxiproxy-${VERSION}`);
  const env = { ...process.env, GOBIN: folder, CGO_ENABLED: '0' };
  if (!existsSync(join(folder, 'server')))
    await runProgram(['go', 'install', `github.com/Shopify/toxiproxy/v2/cmd/server@${VERSION}`], { env });
  return join(folder, 'server');
}

export class Toxiproxy implements AsyncDisposable {
  readonly container: StartedTestContainer;

  static async start(program: string, network: StartedNetwork, upstream: string): Promise<Toxiproxy> {
    const container = await new GenericContainer(IMAGE)
      .withBindMounts([{ source: program, target: '/toxiproxy', mode: 'ro' }])
      .withEntrypoint(['/toxiproxy', '-host', '0.0.0.0'])
      .withNetwork(network)
      .withNetworkAliases('toxiproxy')
      .withExposedPorts(API_PORT, PROXY_PORT)
      .withWaitStrategy(Wait.forLogMessage(/Starting Toxiproxy HTTP server|API HTTP server starting/))
      .start();
    const made = new Toxiproxy(container);
    await made.#call('POST', '', { name: 'db', listen: `0.0.0.0:${PROXY_PORT}`, upstream });
    return made;
  }

  private constructor(container: StartedTestContainer) {
    this.container = container;
  }

  /** Adds a toxic to both directions. Resolves with a function that removes them. */
  async addToxics(type: string, attributes: object): Promise<() => Promise<void>> {
    const streams = ['upstream', 'downstream'];
    for (const stream of streams) await this.#call('POST', '/db/toxics', { name: stream, type, stream, attributes });
    return async () => {
      for (const stream of streams) await this.#call('DELETE', `/db/toxics/${stream}`);
    };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.container.stop();
  }

  async #call(method: string, path: string, body?: object): Promise<void> {
    const url = `http://${this.container.getHost()}:${this.container.getMappedPort(API_PORT)}/proxies${path}`;
    const response = await fetch(url, { method, body: body === undefined ? null : JSON.stringify(body) });
    assert(response.ok, `Toxiproxy responds to ${method} ${url} with ${response.status}: ${await response.text()}`);
  }
}
