// Turns the arguments of `windtunnel sweep` into those of the runs that measure its variants.

import { existsSync, globSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { isFolder } from '../../harness/inputs/compose/compose-files.ts';
import { type DescribedInputs, type Inputs, USUAL_DURATION_MS } from '../../harness/inputs/inputs.ts';
import { loadInputs } from '../../harness/inputs/load-inputs.ts';
import type { ValidScenario } from '../../harness/scenario/valid-scenario.ts';
import type { SweepOptions } from '../../harness/sweep/sweep-options.ts';
import type { SweepVariant } from '../../harness/sweep/variants.ts';
import { createCleanup } from '../../runtime/clean-up.ts';
import { ExpectedError, UsageError } from '../../runtime/exit-code.ts';
import { shownUrl } from '../../runtime/hidden-values.ts';
import { findUses, optionNames } from '../command.ts';
import { INPUT_OPTIONS, SIZE_OPTIONS } from '../inputs/input-options.ts';
import { MAX_RATE_OPTIONS } from '../options/max-rate-options.ts';
import type { SweepInvocation } from './sweep-flags.ts';

export type SweptLoads = Pick<SweepOptions, 'scenarios' | 'loadedScenarios' | 'loadFiles' | 'readers'>;

const RUN_FLAGS = optionNames({ ...INPUT_OPTIONS, ...SIZE_OPTIONS, ...MAX_RATE_OPTIONS });

/** @param first the variant whose settings a scenario's file gets here @throws UsageError */
export async function readSweptLoads(invocation: SweepInvocation, inputs: Inputs, first: SweepVariant): Promise<SweptLoads> {
  const flags = forwardFlags(invocation, inputs);
  const findLoadMs = (own: number = USUAL_DURATION_MS): number => inputs.size.durationMs ?? own;
  if (inputs.kind === 'described') {
    const scenario = { name: nameLoad(inputs), args: [...flags, ...invocation.positionals], loadMs: findLoadMs() };
    const loadFiles = listLoadFiles(inputs);
    const loadedScenarios = first.commit === undefined ? [] : await tryLoading(inputs, first);
    const readers = listReaders(inputs);
    return { scenarios: [scenario], loadedScenarios, loadFiles, readers: readers && [...readers, ...loadFiles] };
  }
  const loadedScenarios = await tryLoading(inputs, first);
  const scenarios = inputs.names.map((name, at) => {
    const loaded = loadedScenarios[at];
    return { name: loaded?.name ?? basename(name), args: [...flags, name], loadMs: findLoadMs(loaded?.totalDurationMs) };
  });
  return { scenarios, loadedScenarios, loadFiles: inputs.names.filter((name) => existsSync(name)), readers: undefined };
}

/** The sweep has read its variables files already, and each run inherits their values. @throws UsageError */
function forwardFlags(invocation: SweepInvocation, inputs: Inputs): string[] {
  const uses = findUses(invocation, RUN_FLAGS).filter(({ name }) => name !== 'env-file');
  const piped = uses.find(({ value }) => value === '@-');
  if (piped !== undefined) throw new UsageError(`every variant needs the body of --${piped.name}: write @FILE in place of @-`);
  const flags = uses.map(({ name, value }) => (value === undefined ? `--${name}` : `--${name}=${value}`));
  // The survey of single requests would double the time of each run.
  return inputs.kind === 'described' ? ['--passes=timed', ...flags] : flags;
}

function nameLoad({ traffic }: DescribedInputs): string {
  switch (traffic.kind) {
    case 'url':
      return traffic.requests.map(({ method = 'GET', url }) => `${method} ${shownUrl(url).replace(/\?.*/s, '')}`).join(', ');
    case 'script':
    case 'har':
      return basename(traffic.path);
    default:
      return traffic.kind;
  }
}

function listLoadFiles({ traffic }: DescribedInputs): string[] {
  if (traffic.kind === 'script' || traffic.kind === 'har') return [traffic.path];
  return traffic.kind === 'openapi' && existsSync(traffic.place) ? [traffic.place] : [];
}

/** A container gets a variable only through its compose files. These may include or extend their neighbours. */
function listReaders({ system }: DescribedInputs): string[] | undefined {
  if (system.kind !== 'compose' || system.app !== undefined) return undefined;
  const folders = system.files.map((file) => (isFolder(file) ? file : dirname(file)));
  return [
    ...system.files.filter((file) => !isFolder(file)),
    ...globSync(folders.map((folder) => join(folder, '{*.yml,*.yaml,.env}'))),
  ];
}

/** Returns none if the scenarios cannot be loaded with these settings. The variant's run then says why, in its row. */
async function tryLoading(inputs: Inputs, { variables }: SweepVariant): Promise<readonly ValidScenario[]> {
  await using restore = createCleanup();
  for (const [name, value] of Object.entries(variables)) {
    const usual = process.env[name];
    restore.defer(() => (usual === undefined ? void delete process.env[name] : void (process.env[name] = usual)));
    process.env[name] = value;
  }
  try {
    await using loaded = await loadInputs(inputs, { leavesOut: 'none' });
    return loaded.scenarios;
  } catch (error) {
    if (error instanceof ExpectedError) return [];
    throw error;
  }
}
