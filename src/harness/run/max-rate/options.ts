// The settings of a search for the highest rate.

export interface MaxRateOptions {
  /** Measured time of the try that confirms the rate, in milliseconds, > 0. Default 10,000, and more for slow iterations. */
  readonly confirmMs?: number | undefined;
  /** Number of threads that issue the load. Default: the scenario's own number, or else as many as each rate needs. */
  readonly generators?: number | undefined;
}
