// The settings of a search for the highest rate.

export interface MaxRateOptions {
  /** Measured time of the try that confirms the rate, in milliseconds, > 0. Default 10,000, and more for slow iterations. */
  readonly confirmMs?: number | undefined;
  /** Warm-up of each try in milliseconds, >= 0. Default 1,000, and 5,000 or more if each try starts a new system. */
  readonly warmupMs?: number | undefined;
  /** Number of threads that issue the load. Default: the scenario's own number, or else as many as each rate needs. */
  readonly generators?: number | undefined;
}

/** Iterations per second of the first try, if the user gives no rate. It is low, because nothing is known of the system yet. */
export const FIRST_RATE = 10;
