// The subject, the limits and the times of a row's run.

/** Two services. Members of `from` open connections to members of `to`. */
export interface Dependency {
  readonly from: string;
  readonly to: string;
  /** Set if no connection stays open between requests. */
  readonly isShortLived?: boolean;
}

export interface Limits {
  /** A request without a response in this time hangs. */
  readonly timeoutMs: number;
  /** Time after the end of a failure in which operations may still fail. */
  readonly recoveryMs: number;
  /** Time at the start of a row's run whose requests are ignored. */
  readonly warmupMs: number;
}

/** The ways in which a run may differ from the simplest one. */
export interface Extras {
  /** Duration of a flow or a slow operation. The baseline and the time after the failure are longer by this much. */
  readonly flowMs: number;
  /** Time that a stopped member is expected to need until it is ready again. */
  readonly comebackMs: number;
  readonly rates: Rates;
  /** Whether an earlier run of the row did not meet its premise. */
  readonly missedPremise: boolean;
  readonly watchesLonger: boolean;
  /** Whether the load goes on for `LONGEST_WATCH_MS`, which tells a slow recovery from none. */
  readonly watchesLongest: boolean;
  /** Whether the link of a crashed dependency accepts and resets connections, so that it can count them. */
  readonly countsAttempts?: boolean;
  /** Faults that would prepare or follow the failure, but had no effect in an earlier run. See `helperKey`. */
  readonly idleHelpers?: ReadonlySet<string>;
  /** Whether the failure happens twice, which tells a leak from a pool that has grown. */
  readonly failsTwice: boolean;
}

/** Operations per second, by load. A load without an entry has the rate that it had in the survey. */
export type Rates = Readonly<Record<string, number>>;

/**
 * light: the rates of the survey. own: those that the user's loads have. heavy: the same if the user has given a rate, and
 * otherwise a share of the capacity. Heavy rows run alone.
 */
export type LoadLevel = 'light' | 'own' | 'heavy';

export interface RateChange {
  readonly atMs: number;
  /** Returns the new rate of a load whose usual one is given. */
  readonly rate: (usual: number) => number;
}

export interface LoadShape {
  readonly rates?: Rates;
  /** Time in which the loads rise from the survey's rates to `rates`, so that caches and pools can fill. */
  readonly rampMs?: number;
  /** In the order of their times, after the ramp. */
  readonly changes?: readonly RateChange[];
  /** If present, callers give a request up after this time, and repeat a failed one. */
  readonly giveUpMs?: number | undefined;
}

/** Options of the scenario that differ in a row's run. */
export interface RowOptions {
  readonly preferLinks?: boolean;
}

export interface RowPlan {
  readonly options: RowOptions | undefined;
  readonly faults: readonly Readonly<Record<string, unknown>>[];
  readonly durationMs: number;
  /** Kinds of the faults that are the row's failure. Faults of other kinds are helpers. */
  readonly kinds: readonly string[];
  /** The services or members that the failure stops. */
  readonly stopped: readonly string[];
  /** Planned start of the second failure's first fault. Infinity if there is one failure. */
  readonly secondMs: number;
  /** Planned duration of the failure. */
  readonly failureMs: number;
  /** Planned start of the first failure. */
  readonly failureStartMs: number;
  readonly load: LoadShape;
  /** Time for recovery in the run's verdict. See `RowEvidence.mayRecoverLater` for when it is longer than that of `limits`. */
  readonly allowedRecoveryMs: number;
  readonly limits: Limits;
  readonly extras: Extras;
}
