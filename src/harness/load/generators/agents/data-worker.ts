// Indexes the data files of a run on an agent. This runs in a worker thread, because indexing takes seconds, in which the agent's
// main thread must keep responding to the run.

import { parentPort, workerData } from 'node:worker_threads';
import { folderOf, type ValidScenario } from '../../../scenario/valid-scenario.ts';
import { knownDataFiles, readLoadFiles } from '../../../workloads/users/load-files.ts';

const { loads, basedOn, module } = workerData as ValidScenario;
for (const [name, { inputs }] of Object.entries(loads)) readLoadFiles(name, { data: inputs?.data }, folderOf(basedOn ?? module));
parentPort?.postMessage(knownDataFiles, []);
