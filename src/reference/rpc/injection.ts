// Faults that a node accepts on standard input if started with --fault-control, as lines of JSON:
// `{ "request": 1, "inject": "slow-disk", "delayMs": 500 }`. It answers with the NodeEvent
// `injected` or `injection-refused`.

export type InjectionKind = 'clock-skew' | 'slow-disk' | 'full-disk';

export type Injection =
  /**
   * The wall clock jumps by `offsetMs` (up to a day, either way). Then all clocks and timers run
   * `drift` times as fast as the machine's (0.01 to 2).
   */
  | { readonly inject: 'clock-skew'; readonly offsetMs: number; readonly drift: number }
  /** Each fdatasync of the log takes `delayMs` (0 to 30,000) longer. */
  | { readonly inject: 'slow-disk'; readonly delayMs: number }
  /** Each write to the log stops in the middle, with ENOSPC. */
  | { readonly inject: 'full-disk' }
  /** Ends an injected fault. */
  | { readonly inject: 'none'; readonly of: InjectionKind };

/** What a node measures on its own clocks and disk. */
export interface NodeMeasurement {
  /** Milliseconds since the Unix epoch, on the node's wall clock. */
  readonly wallMs: number;
  /** Milliseconds on the node's monotonic clock. */
  readonly monotonicMs: number;
  /** fdatasyncs of the log since the last `slow-disk`. 0 if there was none. */
  readonly syncs: number;
  /** 0 without syncs. */
  readonly shortestSyncMs: number;
  readonly longestSyncMs: number;
}

/** Measurements just before and after the change. */
export interface InjectionReport {
  readonly before: NodeMeasurement;
  readonly after: NodeMeasurement;
}
