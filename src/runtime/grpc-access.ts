// Credentials for nodes: TLS, and a token that clients present.

import { timingSafeEqual } from 'node:crypto';
import { isIP } from 'node:net';
import { checkServerIdentity, type PeerCertificate } from 'node:tls';
import { type ChannelCredentials, type ChannelOptions, credentials, Metadata, ServerCredentials } from '@grpc/grpc-js';

/** TLS options of a client. All values are PEM. */
export interface TlsOptions {
  /** Authorities that may have signed the node's certificate. Default: those that Node trusts. */
  readonly ca?: string | Buffer;
  /** This client's certificate and key, for nodes behind a proxy that asks for one. */
  readonly cert?: string | Buffer;
  readonly key?: string | Buffer;
}

export interface ClientAccess {
  /** TLS options, or true to trust the authorities that Node trusts. Default: no TLS. */
  readonly tls?: boolean | TlsOptions | undefined;
  /** Sent with every session as `authorization: Bearer TOKEN`. */
  readonly token?: string | undefined;
}

/** A node's certificate and key, in PEM. */
export interface ServerTls {
  readonly cert: string | Buffer;
  readonly key: string | Buffer;
}

/**
 * By default, grpc-js shares one connection between all channels to an address. A new channel would then
 * inherit the broken connection of an older one, and fail without trying to connect.
 */
const OWN_CONNECTION: ChannelOptions = { 'grpc.use_local_subchannel_pool': 1 };

/** Returns credentials and options for a grpc-js channel to `endpoint` ('host:port'). */
export function secureChannel(
  endpoint: string,
  tls: ClientAccess['tls'],
): { readonly credentials: ChannelCredentials; readonly options: ChannelOptions } {
  if (tls === undefined || tls === false) return { credentials: credentials.createInsecure(), options: OWN_CONNECTION };
  const { ca, cert, key } = tls === true ? {} : tls;
  const pem = (text: string | Buffer | undefined) => (text === undefined ? null : Buffer.from(text));
  const host = endpoint.replace(/:\d+$/, '').replaceAll(/[[\]]/g, '');
  if (isIP(host) === 0) return { credentials: credentials.createSsl(pem(ca), pem(key), pem(cert)), options: OWN_CONNECTION };
  // grpc-js sends the host as the server's name, but Node refuses addresses there (RFC 6066,
  // section 3). So send another name, and check the certificate against the address.
  const verify = { checkServerIdentity: (_: string, certificate: PeerCertificate) => checkServerIdentity(host, certificate) };
  return {
    credentials: credentials.createSsl(pem(ca), pem(key), pem(cert), verify),
    options: { ...OWN_CONNECTION, 'grpc.ssl_target_name_override': 'localhost' },
  };
}

export function serverCredentials(tls: ServerTls | undefined): ServerCredentials {
  if (tls === undefined) return ServerCredentials.createInsecure();
  return ServerCredentials.createSsl(null, [{ cert_chain: Buffer.from(tls.cert), private_key: Buffer.from(tls.key) }]);
}

export function metadataOf({ token }: ClientAccess): Metadata {
  const metadata = new Metadata();
  if (token !== undefined) metadata.set('authorization', `Bearer ${token}`);
  return metadata;
}

export const NO_TOKEN = 'this node requires a token, and the request has none or the wrong one';

/**
 * Whether a client has sent the right token.
 * @param authorization the header that the client sent
 * @param token undefined if the node requires none
 */
export function mayCall(authorization: string | undefined, token: string | undefined): boolean {
  if (token === undefined) return true;
  const [expected, actual] = [Buffer.from(`Bearer ${token}`), Buffer.from(authorization ?? '')];
  return actual.byteLength === expected.byteLength && timingSafeEqual(actual, expected);
}
