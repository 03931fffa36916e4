// The public types of `attach`. They import no optional package.

import type { BuiltIn } from '../../faults/kinds/registry.ts';
import type { ExternalOptions, Scenario } from '../../scenario/scenario.ts';
import type { RunOptions, RunResult } from '../function/run-function.ts';

/** A container that Testcontainers has started. */
export interface StartedContainer {
  getId(): string;
}

/** The result of `DockerComposeEnvironment.up()`. */
export interface StartedEnvironment {
  getContainer(name: string): StartedContainer;
}

/** Containers by the names of their services. Those of a list are called 'api-1', 'api-2' and so on. */
export type Containers = Readonly<Record<string, StartedContainer | readonly StartedContainer[]>> | StartedEnvironment;

export interface AttachOptions {
  /** Aborting disposes the system. */
  readonly signal?: AbortSignal | undefined;
}

type Kind =
  | 'partition'
  | 'hold'
  | 'latency'
  | 'loss'
  | 'bandwidth'
  | 'reset'
  | 'slow-close'
  | 'pause'
  | 'stutter'
  | 'crash'
  | 'restart';

/** A fault of a scenario, without `at` and `duration`. The side 'load' stands for the test's own connections. */
export type ContainerFault = Extract<BuiltIn, { readonly kind: Kind }>;

export interface InjectOptions {
  /** Aborting heals the fault. Under vitest, a fault is also healed when the test that injected it fails or times out. */
  readonly signal?: AbortSignal | undefined;
}

export interface Proof {
  /** Whether the fault's effect was observed. False, for example, if no packet met a partition. */
  readonly proven: boolean;
  /** Sentences that say what was observed. */
  readonly observations: readonly string[];
}

/** A fault that is in force. Disposing heals it. */
export interface InjectedFault extends AsyncDisposable {
  /**
   * Undoes the fault, and resolves with its proof. Later calls return the same proof.
   * @throws LaunchError if the fault could not be undone, as when a crashed container does not start again
   */
  heal(): Promise<Proof>;
}

/** A scenario without a system. Its functions run in other threads, so they cannot use variables from outside themselves. */
export type AttachedScenario = Omit<Scenario, 'name' | 'description' | 'system' | 'target' | 'cluster'> &
  Partial<Pick<Scenario, 'name' | 'description'>>;

export interface AttachedRunOptions extends Omit<RunOptions, 'system'> {
  /** Where to read Prometheus metrics, as for `external`. */
  readonly metrics?: ExternalOptions['metrics'] | undefined;
  /** The port in the container that has a service's metrics, such as `{ api: 9464 }`. It must be mapped. */
  readonly metricsPort?: Readonly<Record<string, number>> | undefined;
  /**
   * The port in the container that gets a service's requests, such as `{ api: 50051 }`. Default: its only mapped port,
   * besides those of the metrics.
   */
  readonly ports?: Readonly<Record<string, number>> | undefined;
}

export interface AttachedContainers extends AsyncDisposable {
  /**
   * Begins a fault, and resolves when it is in force.
   * @throws ScenarioError for wrong options, and LaunchError if the fault cannot be carried out. Nothing has changed then.
   */
  inject(fault: ContainerFault, options?: InjectOptions): Promise<InjectedFault>;
  /**
   * Runs a scenario on the containers, in another process, as the function `run` does. Injected faults stay in force.
   * @param scenario the scenario itself, or its file
   * @throws RunError if nothing was run
   */
  run(scenario: AttachedScenario | string | URL, options?: AttachedRunOptions): Promise<RunResult>;
  /** Ends runs, heals all faults, and leaves the containers running. Disposing does the same. */
  detach(): Promise<void>;
}
