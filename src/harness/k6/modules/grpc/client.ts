// The class `Client` of `k6/net/grpc`. Each has a connection of its own.

import { formatDuration } from '../../../../runtime/duration.ts';
import { shownUrl } from '../../../../runtime/hidden-values.ts';
import { withTimeout } from '../../../../runtime/wait.ts';
import { usable } from '../../../workloads/clients/grpc-calls.ts';
import { GrpcChannel, type GrpcChannelOptions } from '../../../workloads/grpc/channel.ts';
import { findMethod } from '../../../workloads/grpc/method.ts';
import type { Services } from '../../../workloads/grpc/protobuf-schema.ts';
import { portOf } from '../../../workloads/http/redirect-scope.ts';
import { type TlsClientOptions, tlsOptionsAt } from '../../../workloads/tls.ts';
import { parseK6Duration } from '../../duration.ts';
import { chain } from '../../rewriting/waiting.ts';
import { type ClientCertificate, findCertificate, toPemTexts } from '../../tls-auth.ts';
import type { ScriptUser } from '../../user.ts';
import { SCRIPT_TIMEOUT_MS } from '../../valid-script.ts';
import { type CallParams, type CallTarget, type GrpcResponse, ScriptCall } from './call.ts';
import { loadHealthService, loadProto, loadProtoset, reflect } from './definitions.ts';

interface ConnectParams extends Pick<CallTarget, 'maxReceiveSize' | 'maxSendSize'> {
  readonly authority?: string;
  readonly plaintext?: boolean;
  readonly reflect?: boolean;
  readonly reflectMetadata?: object;
  readonly timeout?: unknown;
  readonly tls?: Partial<ClientCertificate> & { readonly cacerts?: string | string[] };
}

/** Key of the method that a stream calls, and scripts do not see. */
export const PREPARE_CALL: unique symbol = Symbol('prepare a call');

/** TLS options by their settings. Many scripts connect in every iteration, and reading a key takes long. */
const tlsOptions = new Map<string, TlsClientOptions>();
const MAX_TLS_OPTIONS = 100;

export class ScriptGrpcClient {
  readonly #user: ScriptUser;
  #services: Services = new Map();
  #server: { readonly options: GrpcChannelOptions; readonly params: ConnectParams; readonly authority: string } | undefined;
  #open: { readonly channel: GrpcChannel; close(): void } | undefined;

  constructor(user: ScriptUser) {
    this.#user = user;
  }

  load(importPaths: readonly string[] | null | undefined, ...names: string[]): void {
    this.#user.requireInit('load of a gRPC client');
    for (const name of names) this.#add(loadProto(this.#user.script, importPaths ?? [], name));
  }

  loadProtoset(name: string): void {
    this.#user.requireInit('loadProtoset of a gRPC client');
    this.#add(loadProtoset(this.#user.script, name));
  }

  connect(address: unknown, given?: ConnectParams | null): unknown {
    const [user, params] = [this.#user, given ?? {}];
    const host = user.requireRunning('connect of a gRPC client');
    const { clock, shared } = host;
    if (params.reflectMetadata !== undefined)
      throw user.refuse('reflectMetadata is not available; load the .proto file with client.load');
    const written = String(address).replace(/^dns:\/*/, '');
    const url = written.includes('/') ? null : URL.parse(`http://${written}${/:\d+$/.test(written) ? '' : ':443'}`);
    if (url === null) throw new TypeError(`the address of a gRPC server must be host:port, not '${shownUrl(written)}'`);
    const { origin, detour } = user.script.addresses.route(url, shared.context, user, 'grpc');
    const routed = new URL(origin);
    const tls =
      params.plaintext === true ? undefined : this.#tlsFor(params.authority?.replace(/:\d+$/, '') ?? url.hostname, params);
    const timeoutMs = parseK6Duration(params.timeout ?? SCRIPT_TIMEOUT_MS, 'the timeout of connect');
    this.close();
    const options = {
      endpoint: `${routed.hostname}:${portOf(routed)}`,
      tls,
      connections: 1,
      clock,
      prefersFirstAddress: detour?.prefersFirstAddress,
    };
    this.#server = { options, params, authority: params.authority ?? written };
    const channel = this.#channelTo(options);
    return user.block(async () => {
      const connected = new Promise<string | undefined>((resolve) =>
        channel.enqueue({ send: () => resolve(undefined), refuse: resolve }),
      );
      const problem = await withTimeout(clock, timeoutMs, connected, () => `no response within ${formatDuration(timeoutMs)}`);
      if (user.isOver(host)) return user.abandonIn(host);
      if (problem !== undefined) {
        this.close();
        throw new Error(
          `cannot connect to ${written}: ${problem}${tls === undefined ? '' : '; a server without TLS needs plaintext: true'}`,
        );
      }
      if (params.reflect === true) this.#add(await reflect(channel, clock));
      return user.isOver(host) ? user.abandonIn(host) : true;
    });
  }

  invoke(path: unknown, request: unknown, params?: CallParams | null): unknown {
    const call = this[PREPARE_CALL](path, params);
    const frames = call.encode(request);
    return this.#user.block(() => call.send(frames));
  }

  asyncInvoke(path: unknown, request: unknown, params?: CallParams | null): Promise<GrpcResponse> {
    const call = this[PREPARE_CALL](path, params);
    const response = call.send(call.encode(request));
    this.#user.track(response);
    return response;
  }

  healthCheck(service = ''): unknown {
    this.#add(loadHealthService());
    return chain(
      () => this.invoke('grpc.health.v1.Health/Check', { service }),
      (response) => {
        const { error, message } = response as GrpcResponse;
        if (error !== null)
          throw new Error(
            `the health check failed: ${error.message}; check that the server implements grpc.health.v1.Health, and knows the service's name`,
          );
        // The documentation and the types of k6 spell this property differently.
        const { status } = message as { readonly status: string };
        return { status, Status: status };
      },
    );
  }

  close(): void {
    this.#open?.close();
    this.#server = undefined;
  }

  [PREPARE_CALL](given: unknown, params: CallParams | null | undefined): ScriptCall {
    if (this.#server === undefined) throw new Error('the gRPC client has no connection; call connect first');
    const {
      options,
      authority,
      params: { maxReceiveSize, maxSendSize },
    } = this.#server;
    const path = String(given).replace(/^\//, '');
    const method = usable(() => findMethod(path, this.#services, 'what the client has from load() or reflect: true'));
    return new ScriptCall(
      this.#user,
      { channel: this.#channelTo(options), authority, path, method, maxReceiveSize, maxSendSize },
      params ?? {},
    );
  }

  #add(services: Services): void {
    this.#services = new Map([...this.#services, ...services]);
  }

  /** The end of a load closes the channel. A later scenario of the same user gets a new one. */
  #channelTo(options: GrpcChannelOptions): GrpcChannel {
    if (this.#open !== undefined) return this.#open.channel;
    const { sockets } = this.#user.requireRunning('a gRPC call').use;
    const open = {
      isKept: true,
      channel: new GrpcChannel(options),
      close: (): void => {
        sockets.delete(open);
        this.#open = undefined;
        open.channel.close();
      },
    };
    sockets.add(open);
    return (this.#open = open).channel;
  }

  #tlsFor(hostname: string, { tls }: ConnectParams): TlsClientOptions {
    const { insecureSkipTLSVerify: insecure, tlsAuth } = this.#user.script.options;
    const texts = { ...(tls?.cert ? toPemTexts(tls) : findCertificate(tlsAuth, hostname, this.#user)), ca: tls?.cacerts };
    const settings = { insecure, serverName: /^[\d.]+$|^\[/.test(hostname) ? undefined : hostname };
    const key = JSON.stringify([settings, texts]);
    const made = tlsOptions.get(key) ?? usable(() => tlsOptionsAt('the parameter tls', settings, texts));
    if (tlsOptions.size < MAX_TLS_OPTIONS) tlsOptions.set(key, made);
    return made;
  }
}
