// The parsed arguments that say what a command tests.

import type { HttpWorkload } from '../scenario/scenario.ts';
import type { HostApp } from '../systems/kinds/compose/app/options.ts';
import type { SetupCommand } from '../systems/kinds/compose/options.ts';

export interface ComposeInput {
  readonly kind: 'compose';
  /** Compose files, or one folder. Empty if only `app` runs. */
  readonly files: readonly string[];
  readonly service: string | undefined;
  /** The port inside the container of `service`. */
  readonly port: number | undefined;
  /** The application that runs on this machine, in the current folder. */
  readonly app?: Partial<Omit<HostApp, 'cwd'>> | undefined;
  readonly profiles: readonly string[];
  readonly without: readonly string[];
  readonly setup: readonly SetupCommand[];
}

/** `baseUrl` does not end with a slash. */
export type SystemInput = ComposeInput | { readonly kind: 'running'; readonly baseUrl: string };

export type RequestHeaders = Readonly<Record<string, string>>;

export interface OpenApiChoices {
  readonly include?: readonly string[];
  readonly exclude?: readonly string[];
  /** Values of parameters and body fields, by name. */
  readonly params?: ReadonlyMap<string, string>;
  readonly login?: string | undefined;
  readonly register?: string | undefined;
  readonly writes?: boolean;
}

export interface OpenApiInput {
  readonly kind: 'openapi';
  /** A file, a URL, or a path on the system if `isServed`. */
  readonly place: string;
  readonly isServed: boolean;
  readonly choices: OpenApiChoices;
  readonly headers: RequestHeaders;
}

export type TrafficInput =
  /** One request for each load. Its `url` is a path. */
  | { readonly kind: 'url'; readonly requests: readonly HttpWorkload[] }
  | { readonly kind: 'script'; readonly path: string }
  | { readonly kind: 'har'; readonly path: string; readonly headers: RequestHeaders }
  | OpenApiInput
  /** No load, but only `tests`. */
  | { readonly kind: 'tests' };

/** Operations per second of a load, or of each choice of a mix, if the user gives no rate. */
export const USUAL_RATE = 10;
export const USUAL_DURATION_MS = 10_000;
/** Services that have just started, or that hash a password, often need more than a scenario's default. */
export const USUAL_TIMEOUT_MS = 10_000;

export interface SizeInput {
  readonly ratePerSecond?: number | undefined;
  readonly vus?: number | undefined;
  readonly durationMs?: number | undefined;
  readonly warmupMs?: number | undefined;
  readonly timeoutMs?: number | undefined;
  /** Has no flag. It is at least the timeout. */
  readonly gracefulStopMs?: number | undefined;
}

/** A system and a load, from which a scenario is generated. */
export interface DescribedInputs {
  readonly kind: 'described';
  readonly system: SystemInput;
  readonly traffic: TrafficInput;
  /** The project's own tests. Beside a load, they are a scenario of their own. */
  readonly tests?:
    | {
        readonly command: string;
        readonly timeoutMs: number | undefined;
        readonly maxWaitMs?: number | undefined;
        readonly files?: readonly string[] | undefined;
      }
    | undefined;
  readonly size: SizeInput;
}

export type Inputs =
  | DescribedInputs
  /** `names` has paths of modules or of k6 scripts, and names of shipped scenarios. It may be empty. */
  | { readonly kind: 'scenarios'; readonly names: readonly string[]; readonly size: SizeInput };

/** Returns the part of the size that the scenario's source does not have, so that the command must apply it. */
export function findSizeOverrides(inputs: Inputs): SizeInput {
  if (inputs.kind === 'scenarios') return inputs.size;
  return inputs.traffic.kind === 'script' ? { ratePerSecond: inputs.size.ratePerSecond } : {};
}

/** Returns the arguments that may be k6 scripts. */
export function listPossibleScripts(inputs: Inputs): readonly string[] {
  if (inputs.kind === 'scenarios') return inputs.names;
  return inputs.traffic.kind === 'script' ? [inputs.traffic.path] : [];
}
