// What users write for several protocols.

export interface RequestContext {
  /** Number of the operation in this load, from 0. */
  readonly iteration: number;
  /** The virtual user that sends the request, from 0. */
  readonly user: number;
  /** Seeded, so that a run can be repeated. */
  readonly random: { float(): number; integer(low: number, high: number): number };
}

export interface TlsOptions {
  /** PEM file of the authorities to trust instead of the usual ones, from the working directory. */
  readonly ca?: string;
  /** PEM file of the client's certificate, from the working directory. */
  readonly cert?: string;
  /** PEM file of that certificate's private key, from the working directory. */
  readonly key?: string;
  /** Accepts any certificate. Default false. */
  readonly insecure?: boolean;
  /** Name in the server's certificate. Default: that of the URL or endpoint. */
  readonly serverName?: string;
}
