// An API server for what the real cluster of the tests cannot show: Chaos Mesh, a server that falls
// silent, and watches that are forgotten. It has one pod in the namespace default, and does not say what its user may do.

import { once } from 'node:events';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { json } from 'node:stream/consumers';

const IN_FORCE = { status: { conditions: ['Selected', 'AllInjected'].map((type) => ({ type, status: 'True' })) } };

export class StandIn implements AsyncDisposable {
  /** Whether requests stay without an answer. */
  isSilent = false;
  /** Number of those. */
  unanswered = 0;
  mayWatch = true;
  /** Name of the pod. Another name is another pod. */
  name = 'api-a';
  /** The open watches, with the version that each began at. */
  readonly watches = new Map<ServerResponse, string | null>();
  /** Every NetworkChaos that was made, and the names of those that still exist. */
  readonly chaos = { made: [] as object[], names: new Set<string>() };
  #version = 1;
  #container: object = { restartCount: 0, ready: true, state: { running: {} } };
  readonly #server = createServer((request, response) => void this.#answer(request, response));

  static async start(): Promise<StandIn> {
    const standIn = new StandIn();
    await once(standIn.#server.listen(0, '127.0.0.1'), 'listening');
    return standIn;
  }

  /** host:port. Every path outside the API answers 200. */
  get address(): string {
    return `127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  get kubeconfig(): string {
    return JSON.stringify({
      clusters: [{ name: 'test', cluster: { server: `http://${this.address}`, 'insecure-skip-tls-verify': true } }],
      users: [{ name: 'test', user: {} }],
      contexts: [{ name: 'test', context: { cluster: 'test', user: 'test' } }],
      'current-context': 'test',
    });
  }

  /** Changes the status of the container, and tells no watch. */
  change(container: object): void {
    this.#container = { ...this.#container, ...container };
    this.#version++;
  }

  /** Sends an event to every watch. Default: the pod as it is now. */
  tell(type = 'MODIFIED', object: object = this.#pod): void {
    for (const watch of this.watches.keys()) watch.write(`${JSON.stringify({ type, object })}\n`);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#server.closeAllConnections();
    await this.#server[Symbol.asyncDispose]();
  }

  get #pod(): object {
    return {
      metadata: { name: this.name, uid: this.name, resourceVersion: `${this.#version}` },
      spec: { containers: [{ name: 'api' }] },
      status: { conditions: [{ type: 'Ready', status: 'True' }], containerStatuses: [{ name: 'api', ...this.#container }] },
    };
  }

  async #answer(request: IncomingMessage, response: ServerResponse): Promise<unknown> {
    const { pathname, searchParams } = new URL(request.url ?? '', 'http://api');
    const send = (status: number, body: object) =>
      response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(body));
    const name = pathname.split('/').at(-1) ?? '';
    if (this.isSilent) return this.unanswered++;
    if (!pathname.startsWith('/api') || name === 'log') return response.end();
    if (searchParams.has('watch')) {
      if (!this.mayWatch) return send(403, { message: 'User "ci" cannot watch resource "pods"' });
      this.watches.set(response, searchParams.get('resourceVersion'));
      return response.on('close', () => this.watches.delete(response)).flushHeaders();
    }
    if (name === 'pods')
      return send(200, {
        metadata: { resourceVersion: `${this.#version}` },
        items: pathname.includes('/default/') ? [this.#pod] : [],
      });
    if (name === 'networkchaos' && request.method === 'POST') {
      const body = (await json(request)) as { readonly metadata: { readonly name: string } };
      this.chaos.made.push(body);
      this.chaos.names.add(body.metadata.name);
    }
    if (name !== 'networkchaos' && !this.chaos.names.has(name)) return send(404, { message: 'not found' });
    if (request.method === 'DELETE') this.chaos.names.delete(name);
    return send(200, IN_FORCE);
  }
}
