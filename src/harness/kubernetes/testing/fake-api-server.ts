// The part of a Kubernetes API server that we use: objects that are created, listed, watched and
// deleted, and ports of pods over web sockets. It answers and refuses like a real one.
// fake-kubelet.ts does the work of controllers and kubelets.

import type { IncomingMessage, ServerResponse } from 'node:http';
import { createServer, type Server } from 'node:https';
import { type AddressInfo, connect } from 'node:net';
import { json } from 'node:stream/consumers';
import type { Duplex } from 'node:stream';
import type { V1ObjectMeta } from '@kubernetes/client-node';
import { WebSocketServer } from 'ws';
import { systemClock } from '../../../runtime/clock.ts';
import { type MadeCertificates, makeCertificates } from '../../../reference/rpc/certificates.ts';
import { schemaProblems, VERSIONS } from './schemas.ts';

type Metadata = Pick<V1ObjectMeta, keyof V1ObjectMeta>;

export interface Stored {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: Metadata & { readonly name: string; readonly namespace: string; readonly uid: string };
  readonly [part: string]: unknown;
}

/** Plural names of kinds, as in paths. */
export type Resource = 'jobs' | 'secrets' | 'pods' | 'events' | 'networkchaos';

export interface Refusal {
  /** HTTP status. */
  readonly code: number;
  readonly message: string;
}

type Change = 'ADDED' | 'MODIFIED' | 'DELETED';

interface Request {
  readonly resource: Resource;
  readonly namespace: string;
  readonly name: string | undefined;
  readonly query: URLSearchParams;
}

const TOKEN = 'a-token-of-this-test';
/** When these are deleted without a propagation policy, their pods stay, for compatibility. */
const ORPHANING: readonly Resource[] = ['jobs'];

export class FakeApiServer implements AsyncDisposable {
  readonly objects = new Map<Resource, Stored[]>();
  /** Every request in order, such as 'create jobs' or 'list pods'. */
  readonly requests: string[] = [];
  /** Returns a refusal to send instead of the answer. */
  refuse: (request: string) => Refusal | undefined = () => undefined;
  /** Local port that stands for a port of a pod. Undefined if nothing listens there. */
  portOf: (pod: string, port: number) => number | undefined = () => undefined;
  /** Ends a pod that is being deleted, and then removes it. Default: removed at once. */
  endPod: ((pod: Stored, graceSeconds: number) => void) | undefined;
  readonly #certificates: MadeCertificates;
  readonly #server: Server;
  readonly #sockets = new WebSocketServer({ noServer: true, handleProtocols: () => 'v4.channel.k8s.io' });
  readonly #listeners = new Set<(change: Change, resource: Resource, object: Stored) => void>();
  /** Every change in order. An object's resource version is the number of its last change. */
  readonly #changes: { readonly change: Change; readonly resource: Resource; readonly object: Stored }[] = [];

  private constructor(certificates: MadeCertificates) {
    this.#certificates = certificates;
    this.#server = createServer(this.#certificates, (request, response) => void this.#answer(request, response));
    this.#server.on('upgrade', (request, socket, head) => this.#forward(request, socket, head));
  }

  static async start(): Promise<FakeApiServer> {
    const server = new FakeApiServer(await makeCertificates(['127.0.0.1'], systemClock.wallTime()));
    await new Promise<void>((listening) => void server.#server.listen(0, '127.0.0.1', listening));
    return server;
  }

  /** A kubeconfig with the only context 'test'. */
  get kubeconfig(): string {
    const { port } = this.#server.address() as AddressInfo;
    const authority = Buffer.from(this.#certificates.ca).toString('base64');
    return JSON.stringify({
      apiVersion: 'v1',
      kind: 'Config',
      clusters: [{ name: 'test', cluster: { server: `https://127.0.0.1:${port}`, 'certificate-authority-data': authority } }],
      users: [{ name: 'test', user: { token: TOKEN } }],
      contexts: [{ name: 'test', context: { cluster: 'test', user: 'test', namespace: 'load' } }],
      'current-context': 'test',
    });
  }

  list(resource: Resource): readonly Stored[] {
    return this.objects.get(resource) ?? [];
  }

  /** Calls `listener` for every change from now on. Returns a function that unsubscribes. */
  onChange(listener: (change: Change, resource: Resource, object: Stored) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  add(resource: Resource, namespace: string, object: { readonly metadata?: Metadata | undefined }): Stored {
    const uid = `00000000-0000-4000-8000-${String(this.#changes.length).padStart(12, '0')}`;
    const stored = this.#versioned({ ...object, metadata: { ...object.metadata, namespace, uid } } as Stored);
    this.objects.set(resource, [...this.list(resource), stored]);
    this.#tell('ADDED', resource, stored);
    return stored;
  }

  /** Does nothing if the object is gone. */
  modify(resource: Resource, { metadata: { uid } }: Stored, parts: Readonly<Record<string, unknown>>): void {
    const before = this.list(resource).find(({ metadata }) => metadata.uid === uid);
    if (before === undefined) return;
    const metadata = { ...before.metadata, ...(parts['metadata'] as object) };
    const after = this.#versioned({ ...before, ...parts, metadata });
    this.objects.set(
      resource,
      this.list(resource).map((each) => (each === before ? after : each)),
    );
    this.#tell('MODIFIED', resource, after);
  }

  /** Removes an object with everything that it owns. */
  remove(resource: Resource, object: Stored, isOrphaning = false): void {
    const { uid } = object.metadata;
    const there = this.list(resource).find(({ metadata }) => metadata.uid === uid);
    if (there === undefined) return;
    this.objects.set(
      resource,
      this.list(resource).filter((each) => each !== there),
    );
    this.#tell('DELETED', resource, this.#versioned(there));
    if (isOrphaning) return;
    for (const [of, all] of this.objects)
      for (const each of all) if (each.metadata.ownerReferences?.some((owner) => owner.uid === uid)) this.remove(of, each);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const socket of this.#sockets.clients) socket.terminate();
    this.#server.closeAllConnections();
    await new Promise((closed) => this.#server.close(closed));
  }

  #versioned(object: Stored): Stored {
    return { ...object, metadata: { ...object.metadata, resourceVersion: String(this.#changes.length + 1) } };
  }

  #tell(change: Change, resource: Resource, object: Stored): void {
    this.#changes.push({ change, resource, object });
    for (const listener of this.#listeners) listener(change, resource, object);
  }

  async #answer(message: IncomingMessage, response: ServerResponse): Promise<void> {
    const send = (code: number, body: object) =>
      response.writeHead(code, { 'content-type': 'application/json' }).end(JSON.stringify(body));
    const refuse = ({ code, message: text }: Refusal) =>
      send(code, { kind: 'Status', apiVersion: 'v1', metadata: {}, status: 'Failure', message: text, code });
    const { method = '', url = '' } = message;
    const request = read(url);
    const body = (method === 'GET' ? {} : await json(message).catch(() => ({}))) as Stored & { propagationPolicy?: string };
    if (message.headers.authorization !== `Bearer ${TOKEN}`) return void refuse({ code: 401, message: 'Unauthorized' });
    if (request === undefined) return void refuse({ code: 404, message: 'the server could not find the requested resource' });
    const { resource, namespace, name, query } = request;
    const isWatch = query.get('watch') === 'true';
    const verb = method === 'POST' ? 'create' : method === 'DELETE' ? 'delete' : isWatch ? 'watch' : name ? 'get' : 'list';
    this.requests.push(`${verb} ${resource}`);
    const refusal = this.refuse(`${verb} ${resource}`);
    if (refusal !== undefined) return void refuse(refusal);
    const all = this.list(resource).filter(({ metadata }) => metadata.namespace === namespace);
    const named = all.find(({ metadata }) => metadata.name === name);
    if (verb === 'create') {
      const problems = schemaProblems(VERSIONS[VERSIONS.length - 1] as '1.37.0', body);
      if (problems.length > 0) return void refuse({ code: 400, message: `strict decoding error: ${problems.join(', ')}` });
      if (all.some(({ metadata }) => metadata.name === body.metadata.name))
        return void refuse({ code: 409, message: `${resource} "${body.metadata.name}" already exists` });
      return void send(201, this.add(resource, namespace, body));
    }
    const matches = selector(query);
    if (isWatch) return this.#watch(request, matches, response);
    if (name === undefined)
      return void send(200, {
        kind: 'List',
        apiVersion: 'v1',
        metadata: { resourceVersion: String(this.#changes.length) },
        items: all.filter(matches),
      });
    if (named === undefined) return void refuse({ code: 404, message: `${resource} "${name}" not found` });
    if (verb === 'delete') {
      const policy = query.get('propagationPolicy') ?? body.propagationPolicy;
      if (resource === 'pods' && this.endPod !== undefined) {
        this.modify(resource, named, { metadata: { deletionTimestamp: '2026-12-22T00:00:00Z' } });
        this.endPod(named, Number(query.get('gracePeriodSeconds') ?? 30));
      } else this.remove(resource, named, policy === undefined ? ORPHANING.includes(resource) : policy === 'Orphan');
    }
    send(200, named);
  }

  #watch({ resource, namespace, query }: Request, matches: (object: Stored) => boolean, response: ServerResponse): void {
    response.writeHead(200, { 'content-type': 'application/json' }).flushHeaders();
    const tell = (type: Change, of: Resource, object: Stored) => {
      if (of === resource && object.metadata.namespace === namespace && matches(object))
        response.write(`${JSON.stringify({ type, object })}\n`);
    };
    const version = query.get('resourceVersion');
    // Starts with the changes since that version, or else with all existing objects.
    if (version === null) for (const object of this.list(resource)) tell('ADDED', resource, object);
    else for (const each of this.#changes.slice(Number(version))) tell(each.change, each.resource, each.object);
    const stop = this.onChange(tell);
    response.on('close', stop);
  }

  /** There are two channels, for data and errors. Each starts with the number of the port. */
  #forward(request: IncomingMessage, socket: Duplex, head: Buffer): void {
    const { pathname, searchParams } = new URL(request.url ?? '', 'http://localhost');
    const [, pod = ''] = /\/pods\/([^/]+)\/portforward$/.exec(pathname) ?? [];
    const port = Number(searchParams.get('ports'));
    this.requests.push('get pods/portforward');
    const refusal = this.refuse('get pods/portforward');
    const isThere = this.list('pods').some(({ metadata }) => metadata.name === pod);
    if (refusal !== undefined || !isThere) return void socket.end(`HTTP/1.1 ${refusal?.code ?? 404} Refused\r\n\r\n`);
    this.#sockets.handleUpgrade(request, socket, head, (way) => {
      const number = Buffer.alloc(2);
      number.writeUInt16LE(port);
      for (const channel of [0, 1]) way.send(Buffer.concat([Buffer.of(channel), number]));
      const inside = this.portOf(pod, port);
      if (inside === undefined) {
        way.send(Buffer.concat([Buffer.of(1), Buffer.from(`connection refused: ${port}`)]));
        return way.close();
      }
      const server = connect(inside, '127.0.0.1');
      server.on('data', (bytes: Buffer) => way.send(Buffer.concat([Buffer.of(0), bytes])));
      server.on('error', () => server.destroy()).on('close', () => way.close());
      way.on('message', (bytes: Buffer) => server.write(bytes.subarray(1)));
      way.on('close', () => server.destroy());
    });
  }
}

function read(url: string): Request | undefined {
  const { pathname, searchParams: query } = new URL(url, 'http://localhost');
  const [, namespace = '', resource, name] =
    /^\/apis?(?:\/[\w.-]+)?\/\w+\/namespaces\/([^/]+)\/(jobs|secrets|pods|events|networkchaos)(?:\/([^/]+))?$/.exec(pathname) ??
    [];
  return resource === undefined ? undefined : { resource: resource as Resource, namespace, name, query };
}

/** Fields and labels that the objects of a list must have. */
function selector(query: URLSearchParams): (object: Stored) => boolean {
  const pairs = (name: string) =>
    (query.get(name) ?? '')
      .split(',')
      .filter((each) => each !== '')
      .map((each) => each.split('=') as [string, string]);
  const field = (object: unknown, path: string) =>
    path.split('.').reduce((value: unknown, key) => (value as Record<string, unknown> | undefined)?.[key], object);
  return (object) =>
    pairs('labelSelector').every(([label, value]) => object.metadata.labels?.[label] === value) &&
    pairs('fieldSelector').every(([path, value]) => field(object, path) === value);
}
