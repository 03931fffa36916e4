// Reads the TLS files of a workload.

import { readFileSync } from 'node:fs';
import { createSecureContext, type SecureContext, type SecureContextOptions } from 'node:tls';
import { errorMessage } from '../../runtime/error-message.ts';
import { readSavedTextSync, withLineFeeds } from '../../runtime/saved-text.ts';
import { ScenarioError } from '../options/options.ts';
import type { ValidTls } from './tls-options.ts';

export interface TlsClientOptions {
  /** The trusted authorities and the client's certificate. */
  readonly context: SecureContext;
  readonly insecure: boolean;
  /** Name that the server's certificate must have. Undefined: the endpoint's. */
  readonly serverName: string | undefined;
}

let defaultContext: SecureContext | undefined;

/** Returns the context of connections without TLS options. Node would make one for each connection, which takes memory and time. */
export function defaultSecureContext(): SecureContext {
  return (defaultContext ??= createSecureContext());
}

/** Readable message of an error. OpenSSL's own messages contain names of source files. */
export function plainMessage(error: Error & { readonly code?: unknown; readonly reason?: unknown }): string {
  // Node reports the failures at all addresses of a name in one error without a message.
  if (error instanceof AggregateError && error.message === '')
    return (error.errors as Error[]).map(plainMessage).toSorted().join('; ');
  const { code, message, reason } = error;
  return typeof code === 'string' && code.startsWith('ERR_SSL_') && typeof reason === 'string' ? reason : message;
}

/** @throws ScenarioError if a file cannot be read, or is not a certificate or key */
export function tlsOptionsOf(load: string, tls: ValidTls): TlsClientOptions {
  return tlsOptionsAt(`loads.${load}.workload.tls`, tls);
}

/** Certificates and a key as PEM text. */
export type PemTexts = Pick<SecureContextOptions, 'ca' | 'cert' | 'key' | 'passphrase'>;

/** Like `tlsOptionsOf`. `place` names the option in messages, and `texts` take the place of files. */
export function tlsOptionsAt(place: string, tls: ValidTls, texts: PemTexts = {}): TlsClientOptions {
  const { ca, cert, key, pfx, insecure, serverName } = tls;
  const passphrase = texts.passphrase ?? tls.passphrase;
  if (pfx !== undefined && (cert ?? key) !== undefined)
    throw new ScenarioError([`${place} must have either pfx, or cert and key: a PFX file holds both`]);
  const read = (option: string, path: string | undefined) => {
    if (path === undefined) return {};
    try {
      return { [option]: option === 'pfx' ? readFileSync(path) : Buffer.from(withLineFeeds(readSavedTextSync(path))) };
    } catch (error) {
      throw new ScenarioError([`${place}.${option}: ${errorMessage(error)}`], { cause: error });
    }
  };
  const files = { ...read('ca', ca), ...read('cert', cert), ...read('key', key), ...read('pfx', pfx), ...texts };
  try {
    return { context: createSecureContext({ ...files, ...(passphrase !== undefined && { passphrase }) }), insecure, serverName };
  } catch (error) {
    // With one key in 256, a wrong passphrase yields valid padding, and OpenSSL then fails to decode the result.
    const isGarbled =
      errorMessage(error).includes('DECODER routines') &&
      (files.key as Buffer | string | undefined)?.includes('ENCRYPTED') === true;
    const isLocked =
      isGarbled || /bad decrypt|mac verify failure|bad password|interrupted or cancelled/.test(errorMessage(error));
    const problem = `the ${pfx === undefined ? 'key' : 'PFX file'} ${passphrase === undefined ? 'needs a' : 'has another'} passphrase: give the right one as tls.passphrase in a scenario, or with \`http --pass\``;
    throw new ScenarioError([`${place}: ${isLocked ? problem : errorMessage(error)}`], { cause: error });
  }
}
