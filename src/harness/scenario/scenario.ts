// The API for scenario modules. Each module default-exports the result of `defineScenario`.

// These declarations and zod's refer to Node's types, which a user's tsconfig.json may not load.
/// <reference types="node" preserve="true" />

import type { Duration } from '../../runtime/duration.ts';
import type { Times } from '../faults/fault-kind.ts';
import type { Fault } from '../faults/kinds/registry.ts';
import type { Check } from '../workloads/checks.ts';
import type { ClientsOptions } from '../workloads/clients/inputs.ts';
import type { BackgroundOptions } from './background-options.ts';
import type { SetupContext, TeardownContext, VerifyContext } from './hook-inputs.ts';
import type { Load } from './loads.ts';
import type { System } from '../systems/registry.ts';
import type { Nemesis } from './nemesis-options.ts';
import type { ResilienceOptions } from './resilience-options.ts';

export { defineExecutor, type LoadData } from '../workloads/executors/executor-kind.ts';
export type { Executor, ExecutorContext, User } from '../workloads/executors/executor.ts';
export { defineFault } from '../faults/fault-kind.ts';
// Schema helpers for the options of user-defined kinds.
export { duration, fraction, integer, oneOf, positive, text, trueOrFalse } from '../options/options.ts';
export type { Evidence } from '../faults/proofs/evidence.ts';
export type { BegunFault, FaultContext, FaultDefinition } from '../faults/fault-kind.ts';
export type { Fault, FaultTemplate } from '../faults/kinds/registry.ts';
export type { DurationRange, Nemesis } from './nemesis-options.ts';
export type {
  Check,
  CheckAnswer,
  CheckedOperation,
  CheckFunction,
  RecordedOperation,
  SequentialModel,
} from '../workloads/checks.ts';
export * from './loads.ts';
export {
  processes,
  type Processes,
  type ProcessesSettings,
  type ProcessMember,
  type Service,
} from '../systems/kinds/processes/options.ts';
export { containers, type Containers, type ContainerService, type TestContainer } from '../systems/kinds/containers/options.ts';
export type { HostApp, HostTests } from '../systems/kinds/compose/app/options.ts';
export { compose, type ComposeFiles, type ComposeMember, type ComposeService } from '../systems/kinds/compose/options.ts';
export type { ForMember, Member, Readiness } from '../systems/services/options.ts';
export { external, type External, type ExternalOptions } from '../systems/kinds/external/options.ts';
export {
  kubernetes,
  type Kubernetes,
  type KubernetesOptions,
  type KubernetesService,
} from '../systems/kinds/kubernetes/options.ts';
export { etcd, type EtcdOptions } from '../systems/kinds/etcd/etcd.ts';
export { procfile } from '../systems/kinds/processes/procfile.ts';
export { reference, type ReferenceOptions, type ContainerOptions } from '../systems/kinds/reference/reference.ts';
export type { System } from '../systems/registry.ts';
export { defineSystem } from '../systems/made-system.ts';
export type { OwnWorkload, Workload, WorkloadOf } from '../workloads/registry.ts';
export type * from '../workloads/inputs.ts';
export type * from './hook-inputs.ts';
export type * from '../workloads/clients/inputs.ts';
export { htmlField, required, submitForm } from '../workloads/clients/html/submit-form.ts';
export { logIn, type LoginOptions } from '../workloads/clients/login/log-in.ts';
export { openWebSocket } from '../workloads/clients/open-websocket.ts';
export { k6Script } from './script/k6-script.ts';
export type { K6ScriptOptions } from '../k6/script-options.ts';
export type * from '../workloads/users/inputs.ts';
export type * from '../workloads/mix/inputs.ts';
export type * from '../workloads/function/inputs.ts';
export type * from '../workloads/grpc/inputs.ts';
export type * from '../workloads/http/inputs.ts';
export type * from '../workloads/sql/inputs.ts';
export { defineWorkload, type InputOf, numberFrom, numbersFrom } from '../workloads/checked/checked-workload.ts';
export type * from '../workloads/checked/client.ts';
export type { LogRecord } from '../workloads/checked/log-client.ts';
export { sqlTransactions, type SqlTransactionsOptions, type TransactionStep } from '../workloads/checked/transactions-client.ts';

/**
 * Finds the highest rate that the system sustains, called the knee, with a load whose rate rises in steps. A rate is
 * sustained if the p99 response time stays below your limit, at least 95 % of the scheduled operations succeed in time,
 * and none is dropped for lack of a free virtual user.
 * @remarks Overload at higher rates is expected, and does not make the run invalid.
 */
export interface Saturation {
  /** Limit for p99 of the response time, > 0. */
  readonly p99: Duration;
  /** A load with the executor `ramping-arrival-rate`, see `steps`. Default: the first such load. */
  readonly load?: string;
  /** The operation whose response time counts, such as 'write'. Default: all of the load. */
  readonly operation?: string;
}

export type ThresholdInput =
  | string
  | {
      /** The expression, such as 'p(99)<500'. */
      readonly threshold: string;
      /** Ends the run as soon as the threshold is crossed. Default false. */
      readonly abortOnFail?: boolean;
      /** Time from the start during which `abortOnFail` has no effect. Default 0. */
      readonly delayAbortEval?: Duration;
    };

/** The compiler infers `Kind` and `Executor`, the names of users' own faults and executors. */
export interface Scenario<Kind extends string = never, Executor extends string = never> {
  /** Name in results, and of its folder there: lower case letters, digits and '-'. */
  readonly name: string;
  /** A sentence or two: what the scenario tests, and which result to expect. */
  readonly description: string;
  /**
   * The system under test, from `processes`, `containers`, `compose`, `procfile`, `external`, `kubernetes`, `reference` or
   * `etcd`. Default `reference()`.
   * @remarks The command line may replace it with --target.
   */
  readonly system?: System;
  /**
   * Number of threads that issue the load, for rates that one thread cannot reach, 1 to 16. Default: 1 with SQL or a
   * checked workload without `client`, otherwise as many as the loads can use: from 1 to 8, on fewer than half of the
   * cores.
   * @remarks Each has a part of all users and arrivals. To repeat a run, use the same seed and number.
   */
  readonly generators?: number;
  /** Deadline of an operation with all its retries. Default '2s'. */
  readonly operationTimeout?: Duration;
  /**
   * First part of the load, with separate statistics. '0s' turns off all warm-ups, to measure a cold start. Times and rates
   * exclude the warm-up, but its failures count. Default '2s'. The default is shorter for short loads.
   * @remarks The default is shortened so that at least half of every load is measured, and all of a load with a number of
   * iterations.
   */
  readonly warmup?: Duration;
  /**
   * Maximum time to wait for response times to stop falling, while JIT compilers optimize the programs. Default '15s'.
   * @remarks A cluster that is started for the run warms up before its load, on tables of its own. For a running system
   * the phase `warmup` is extended instead, up to a third of the scenario, and only while no load changes.
   */
  readonly warmupLimit?: Duration;
  /** Duration of the phase `recovery` after a fault. Default '3s'. */
  readonly recovery?: Duration;
  /** One or more loads by name, like k6's `scenarios`. See docs/reference/executors.md. */
  readonly loads: Readonly<Record<string, Load<Executor>>>;
  /**
   * Runs once before all loads. The result must be plain data, of which the loads' functions get a copy in `setup`.
   * @remarks It runs once however many generators and agents there are. If it throws, no load begins.
   */
  readonly setup?: (context: SetupContext) => unknown;
  /**
   * Checks business rules after the loads and the recovery. See docs/guides/correctness.md.
   * @remarks It is repeated until its checks and assertions hold, or `convergeWithin` is over. A rule that does not hold then is
   * a violation.
   */
  readonly verify?: (context: VerifyContext) => unknown;
  /** How long `verify` is repeated, while the system finishes its work. Default '10s'. */
  readonly convergeWithin?: Duration;
  /**
   * Runs once after all loads, also after Ctrl-C, unless `setup` failed. If it throws, the run fails. A failed assertion is a
   * violation.
   */
  readonly teardown?: (context: TeardownContext) => unknown;
  /** Time limit of `setup`, of `teardown`, and of each call of `verify`. Default '1m'. */
  readonly setupTimeout?: Duration;
  /** Options of the clients `http` and `grpc` that functions get. */
  readonly clients?: ClientsOptions;
  /** Faults at fixed times. See docs/reference/faults.md. */
  readonly faults?: readonly Fault<Kind>[];
  /** Faults at random times. */
  readonly nemesis?: Nemesis<Kind>;
  /** Looks for the highest rate that the system sustains. */
  readonly saturation?: Saturation;
  /**
   * Limits in k6's grammar: { 'response_time{phase:recovery}': ['p(99)<500'] }. docs/reference/thresholds.md lists the metrics
   * and tags.
   * @remarks Times are in milliseconds, shares from 0 to 1.
   */
  readonly thresholds?: Readonly<Record<string, readonly ThresholdInput[]>>;
  /** Further checks of the histories, by name: functions of all operations, or sequential models. */
  readonly checks?: Readonly<Record<string, Check>>;
  /**
   * The passes of `windtunnel run`. They mean the same as with --passes. Default 'combined'.
   * @remarks 'both' surveys each route on one fresh system, and times the load on another. Its connections are direct, unless
   * faults or background work need links. 'survey' and
   * 'timed' make only that pass. 'combined' starts one system, whose links read calls while it is timed. The default is
   * 'both' if network faults between containers could hide a worker.
   */
  readonly passes?: 'both' | 'survey' | 'timed' | 'combined';
  /**
   * Whether to survey the routes after the load, one request at a time, to count the queries and calls of each request.
   * Default false.
   * @remarks No other figure includes these requests.
   */
  readonly countCalls?: boolean;
  /**
   * Optional dependencies, accepted weaknesses and failure tests of your own, for `windtunnel resilience`. See
   * docs/guides/resilience.md.
   */
  readonly resilience?: ResilienceOptions<Kind>;
  /** How long a run waits for the jobs of its requests: `{ drainTimeout: '2m' }`. See docs/reference/background-work.md. */
  readonly backgroundWork?: BackgroundOptions;
  /**
   * Whether to write details.json, with every request and with the traffic between members. Default false.
   * @remarks Traffic between containers then passes through Windtunnel, as it does for a network fault.
   */
  readonly recordDetails?: boolean;
  /**
   * Whether network faults between containers act on links, which need no privileges, unless the system has `network:
   * 'packets'`. Default false.
   * @remarks `windtunnel resilience` sets it for its runs.
   */
  readonly preferLinks?: boolean;
  /**
   * The routes that stand for several paths, from `survey.slugs` in a run.json. Default: a survey learns them.
   * @remarks `windtunnel resilience` sets them for its runs.
   */
  readonly slugs?: readonly unknown[];
  /**
   * Whether links read the queries and requests that services send to each other. Default true.
   * @remarks With false, services and the load connect directly, unless a fault, `recordDetails` or `network: 'links'`
   * needs links.
   */
  readonly readCalls?: boolean;
}

/** A fault that copies its options from a fault of the base scenario, with new times. */
interface FaultLike extends Times {
  /** Path of the fault in the base scenario, such as 'faults[0]' or 'nemesis.mix[2]'. */
  readonly like: string;
}

/**
 * The default export of a module that varies another scenario. Each option replaces that of the base scenario. `faults` and
 * `nemesis` are replaced together, and so are `thresholds` and `saturation`.
 */
export interface Variant<Kind extends string = never> extends Partial<Omit<Scenario, 'system' | 'loads' | 'faults' | 'nemesis'>> {
  /** Path of the base scenario's module, relative to this file's folder. The base scenario's system is used unchanged. */
  readonly basedOn: string;
  /** The loads to keep, with the options that change. Undefined removes an option. Default: all. */
  readonly loads?: Readonly<Record<string, Readonly<Record<string, unknown>>>>;
  readonly faults?: readonly (Fault<Kind> | FaultLike)[];
  readonly nemesis?: Nemesis<Kind>;
}

/**
 * Returns its argument. Editors and the compiler use it to check a scenario file.
 * @example
 * ```ts
 * import { defineScenario } from '@windtunnel/harness/scenario';
 * export default defineScenario({
 *   name: 'steady',
 *   description: 'Ten users read and write on the reference cluster.',
 *   loads: {
 *     keys: { executor: 'constant-vus', vus: 10, duration: '9s', workload: { kind: 'registers' } },
 *   },
 * });
 * ```
 */
export function defineScenario<const Kind extends string = never, const Executor extends string = never>(
  scenario: Scenario<Kind, Executor>,
): Scenario<Kind, Executor> {
  return scenario;
}
