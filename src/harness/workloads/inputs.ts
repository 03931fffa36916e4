// What users write for several protocols.

export interface RequestContext {
  /** Number of the operation in this load, from 0. */
  readonly iteration: number;
  /** The virtual user that sends the request, from 0. */
  readonly user: number;
  /** Seeded, so that a run can be repeated. */
  readonly random: { float(): number; integer(low: number, high: number): number };
}

/** Paths of PEM files, relative to the working directory. */
export interface TlsOptions {
  /** Certificates of trusted authorities, instead of the usual ones. */
  readonly ca?: string;
  /** The client's certificate and private key. */
  readonly cert?: string;
  readonly key?: string;
  /** Accepts any certificate. Default false. */
  readonly insecure?: boolean;
  /** Name in the server's certificate. Default: that of the URL or endpoint. */
  readonly serverName?: string;
}
