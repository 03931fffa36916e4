// Types of scenario options that several protocols share.

import type { Token, TokenOptions } from './users/inputs.ts';

/**
 * The object that Windtunnel passes to a workload's `request` function.
 * @remarks The `run` function of a `function` workload receives all these fields too.
 */
export interface IterationContext {
  /** Number of the operation in this load, from 0. */
  readonly iteration: number;
  /** The virtual user that sends the request, from 0. */
  readonly user: number;
  /** Seeded random numbers, so that a run can be repeated. */
  readonly random: { float(): number; integer(low: number, high: number): number };
  /** An object of this virtual user, empty at first, that lasts from one iteration to the next. */
  // oxlint-disable-next-line typescript/no-explicit-any -- it is whatever the user puts there.
  readonly state: any;
  /** The current record of each file in the load's `data`, by its name there. Read-only. */
  // oxlint-disable-next-line typescript/no-explicit-any -- only the file knows its columns.
  readonly data: any;
  /** A File for each of the load's `files`, by its name there. */
  // oxlint-disable-next-line typescript/no-explicit-any -- only the load knows the names.
  readonly files: any;
  /** The result of the scenario's `setup`. Read-only. */
  // oxlint-disable-next-line typescript/no-explicit-any -- only `setup` knows what it is.
  readonly setup: any;
  /**
   * Returns the value of a token. Calls `renew` on first use, and again after 90% of the token's lifetime.
   * @remarks Concurrent callers wait for the same renewal.
   */
  readonly token: (renew: () => Promise<Token>, options?: TokenOptions) => Promise<string>;
}

export interface TlsOptions {
  /** PEM file of the certificate authorities to trust instead of the default ones, relative to the working directory. */
  readonly ca?: string;
  /**
   * PEM file of the client's certificate.
   * @remarks The path is relative to the working directory.
   */
  readonly cert?: string;
  /**
   * PEM file of the client's private key.
   * @remarks The path is relative to the working directory.
   */
  readonly key?: string;
  /**
   * PFX (PKCS #12) file with the client's certificate and key, instead of `cert` and `key`.
   * @remarks The path is relative to the working directory.
   */
  readonly pfx?: string;
  /**
   * Passphrase of `key` or `pfx`.
   * @remarks Results do not show it.
   */
  readonly passphrase?: string;
  /** Accepts any certificate. Default false. */
  readonly insecure?: boolean;
  /** Name in the server's certificate. Default: that of the URL or endpoint. */
  readonly serverName?: string;
}
