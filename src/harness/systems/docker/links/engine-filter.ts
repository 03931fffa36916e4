// A proxy for the Docker Engine API, which members get in place of the engine's socket. It shows only the containers of the run,
// with their hidden settings restored. This prevents accidents, and is no security boundary: other requests pass unchanged.

import { once } from 'node:events';
import { chmodSync, chownSync, statSync } from 'node:fs';
import { createServer, type IncomingMessage, request, type Server, type ServerResponse } from 'node:http';
import { connect } from 'node:net';
import { createInterface } from 'node:readline';
import type { Duplex } from 'node:stream';
import { json } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import { errorMessage } from '../../../../runtime/error-message.ts';
import { PROJECT_LABEL, restoreSettings } from '../hidden-settings.ts';

export interface EngineFilterPlan {
  /** Paths of the engine's socket, and of the socket to create. */
  readonly engine: string;
  readonly listen: string;
  /** Name of the run's Compose project. */
  readonly project: string;
  /** The service in the run for each `container_name` of the compose file. */
  readonly names: Readonly<Record<string, string>>;
}

type Labels = Readonly<Record<string, string>>;

interface Inspection {
  readonly Id?: string;
  readonly Config?: { readonly Labels?: Labels | null; readonly Env?: readonly string[] | null };
}

/** Matches a container's name or ID in a path. */
const CONTAINER = /(?<=^(?:\/v[\d.]+)?\/containers\/)(?!(?:json|create|prune)$)[^/]+/;

export class EngineFilter {
  readonly #plan: EngineFilterPlan;
  /** IDs of the containers that members have created, which belong to the run too. */
  readonly #created = new Set<string>();

  constructor(plan: EngineFilterPlan) {
    this.#plan = plan;
  }

  /** Creates the socket, with the owner and the mode of the engine's. */
  async listen(): Promise<Server> {
    const { engine, listen } = this.#plan;
    const server = createServer({ requestTimeout: 0, keepAliveTimeout: 0, requireHostHeader: false }, (incoming, response) => {
      this.#serve(incoming, response).catch((error: unknown) =>
        response.headersSent ? response.destroy() : sendJson(response, 502, { message: errorMessage(error) }),
      );
    });
    server.on('upgrade', (incoming, socket, head) => void this.#upgrade(incoming, socket, head).catch(() => socket.destroy()));
    await once(server.listen(listen), 'listening');
    const { mode, uid, gid } = statSync(engine);
    chmodSync(listen, mode);
    chownSync(listen, uid, gid);
    return server;
  }

  async #serve(incoming: IncomingMessage, response: ServerResponse): Promise<void> {
    const url = await this.#resolve(incoming);
    if (url === undefined) return sendJson(response, 404, { message: 'No such container in this run of Windtunnel' });
    const route = url.pathname.replace(CONTAINER, 'ID').replace(/^\/v[\d.]+/, '');
    const wanted = route === '/containers/json' || route === '/events' ? takeLabelFilters(url) : [];
    const { method, headers } = incoming;
    const outgoing = request({ socketPath: this.#plan.engine, path: url.pathname + url.search, method, headers, agent: false });
    response.on('close', () => outgoing.destroy());
    incoming.pipe(outgoing.on('error', () => {}));
    const [reply] = (await once(outgoing, 'response')) as [IncomingMessage];
    const status = reply.statusCode ?? 502;
    const rewritten = status < 300 ? await this.#rewrite(route, reply, wanted) : undefined;
    if (rewritten !== undefined) return sendJson(response, status, rewritten);
    const isEvents = status < 300 && route === '/events';
    if (isEvents) delete reply.headers['content-length'];
    response.writeHead(status, reply.headers).flushHeaders();
    await pipeline(isEvents ? this.#filterEvents(reply, wanted) : reply, response);
  }

  /** Returns the body that members get, or undefined if the route has nothing to change. */
  async #rewrite(route: string, reply: IncomingMessage, wanted: readonly string[]): Promise<object | undefined> {
    if (route === '/containers/json')
      return ((await json(reply)) as { Id: string; Labels: Labels | null }[])
        .filter(({ Id: id, Labels: labels }) => this.#isOwn(id, labels))
        .map((container) => ({ ...container, Labels: restoreSettings(container.Labels ?? {}).labels }))
        .filter(({ Labels: labels }) => hasLabels(labels, wanted));
    if (route === '/containers/create') {
      const created = (await json(reply)) as { Id: string };
      this.#created.add(created.Id);
      return created;
    }
    if (route !== '/containers/ID/json') return undefined;
    const { Config: config, ...same } = (await json(reply)) as Inspection;
    const { labels, env } = restoreSettings(config?.Labels ?? {});
    return { ...same, Config: { ...config, Labels: labels, Env: [...(config?.Env ?? []), ...env] } };
  }

  async *#filterEvents(reply: IncomingMessage, wanted: readonly string[]): AsyncGenerator<string> {
    // Newer engines may put a record separator before each event (RFC 7464).
    const prefix = reply.headers['content-type']?.includes('json-seq') === true ? '\u001E' : '';
    for await (const line of createInterface({ input: reply })) {
      const event = JSON.parse(line.slice(prefix.length)) as { Type?: string; Actor?: { ID?: string; Attributes?: Labels } };
      const { labels } = restoreSettings(event.Actor?.Attributes ?? {});
      if ((event.Type !== 'container' || this.#isOwn(event.Actor?.ID, labels)) && hasLabels(labels, wanted))
        yield `${prefix}${JSON.stringify({ ...event, Actor: { ...event.Actor, Attributes: labels } })}\n`;
    }
  }

  /** Passes on a connection that leaves HTTP, as those of `docker exec` and `docker attach` do. */
  async #upgrade(incoming: IncomingMessage, socket: Duplex, head: Buffer): Promise<void> {
    socket.on('error', () => {});
    const url = await this.#resolve(incoming);
    if (url === undefined) return void socket.end('HTTP/1.1 404 Not Found\r\ncontent-length: 0\r\n\r\n');
    const engine = connect({ path: this.#plan.engine, allowHalfOpen: true }).on('error', () => socket.destroy());
    const headers = incoming.rawHeaders.map((text, at) => (at % 2 === 0 ? `${text}: ` : `${text}\r\n`)).join('');
    engine.write(`${incoming.method} ${url.pathname}${url.search} HTTP/1.1\r\n${headers}\r\n`);
    // The body of the request is in `incoming` or in `head`, depending on the version of Node.
    for await (const piece of incoming) engine.write(piece as Buffer);
    engine.write(head);
    socket.on('close', () => engine.destroy());
    socket.pipe(engine).pipe(socket);
  }

  /** Returns the URL to ask the engine for. Undefined if the request names a container outside the run. */
  async #resolve({ url: path = '/' }: IncomingMessage): Promise<URL | undefined> {
    const { names, project } = this.#plan;
    const url = new URL(path, 'http://engine');
    const [given] = CONTAINER.exec(url.pathname) ?? [];
    if (given === undefined) return url;
    let name = given;
    if (Object.hasOwn(names, given)) {
      const filters = JSON.stringify({ label: [`${PROJECT_LABEL}=${project}`, `com.docker.compose.service=${names[given]}`] });
      name = (await this.#get<Inspection[]>(`/containers/json?all=1&filters=${encodeURIComponent(filters)}`))[0]?.Id ?? given;
    }
    url.pathname = url.pathname.replace(CONTAINER, name);
    const { Id: id, Config: config } = await this.#get<Inspection>(`/containers/${name}/json`);
    return this.#isOwn(id, config?.Labels) ? url : undefined;
  }

  async #get<Body>(path: string): Promise<Body> {
    const [reply] = await once(request({ socketPath: this.#plan.engine, path, agent: false }).end(), 'response');
    return (await json(reply as IncomingMessage)) as Body;
  }

  #isOwn(id: string | undefined, labels: Labels | null | undefined): boolean {
    return labels?.[PROJECT_LABEL] === this.#plan.project || this.#created.has(id ?? '');
  }
}

/** Removes the filters on labels from `url`, and returns them. The engine cannot apply them to hidden labels. */
function takeLabelFilters({ searchParams: query }: URL): string[] {
  const { label = [], ...others } = JSON.parse(query.get('filters') || '{}') as { label?: string[] | Record<string, boolean> };
  query.set('filters', JSON.stringify(others));
  return Array.isArray(label) ? label : Object.keys(label);
}

/** @param wanted entries such as 'name' and 'name=value' */
function hasLabels(labels: Labels, wanted: readonly string[]): boolean {
  return wanted.every((entry) => Object.entries(labels).some(([name, value]) => entry === name || entry === `${name}=${value}`));
}

function sendJson(response: ServerResponse, status: number, body: object): void {
  response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(body));
}
