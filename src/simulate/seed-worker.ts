// Simulates seeds in a thread. The thread isolates a mutant and can be terminated if it hangs.

import { parentPort, workerData } from 'node:worker_threads';
import { known } from '../runtime/assert.ts';
import { unbundledSimulation } from '../runtime/package-files.ts';
import { MUTANTS } from './mutants.ts';
import { mutate, MutantError } from './mutate.ts';
import type * as Simulation from './simulation.ts';

export interface SeedWorkerData {
  readonly mutant: string | undefined;
  readonly nodes: number | undefined;
  readonly printsEvents: boolean;
}

export type SeedWorkerMessage = { readonly event: string } | { readonly outcome: Simulation.Outcome };

const port = known(parentPort, 'this file is the entry point of a thread');
const { mutant: name, nodes, printsEvents } = workerData as SeedWorkerData;
const say = (message: SeedWorkerMessage) => port.postMessage(message, []);

const mutant = MUTANTS.find((each) => each.name === name);
const isPlanted = mutant && mutate(mutant);
// Must be loaded after the mutant was planted.
const { simulate } = (await import(unbundledSimulation())) as typeof Simulation;
if (isPlanted?.() === false)
  throw new MutantError(`mutant '${name}' has no effect, because the simulation does not load its file ${mutant?.file}`);

port.on('message', (seed: number) => {
  void simulate({ seed, nodes, ...(printsEvents && { onLine: (event) => say({ event }) }) }).then((outcome) => say({ outcome }));
});
