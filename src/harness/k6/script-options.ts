export interface K6ScriptOptions {
  /** Variables for `__ENV`, besides those of the environment. K6_VUS, K6_DURATION, K6_ITERATIONS and K6_STAGES change the load. */
  readonly env?: Readonly<Record<string, string>>;
  /**
   * The service for each 'host:port' or 'host' in the script's URLs, such as { 'localhost:4000': 'auth' }. Default: the name of a
   * service goes to that service, a port that a compose file publishes goes to its service, and any other address on this machine
   * goes to the last service.
   */
  readonly addresses?: Readonly<Record<string, string>>;
}
