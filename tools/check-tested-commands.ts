// Fails unless the long tests have run every public command from the installed package.
//
//   node tools/check-tested-commands.ts FOLDER_OF_THE_INSTALLATION

import { readFileSync } from 'node:fs';
import { COMMANDS } from '../src/cli/commands/registry.ts';
import { installationIn } from '../src/cli/testing/installation.ts';
import { known } from '../src/runtime/assert.ts';

const { commandLog } = installationIn(known(process.argv[2], 'the argument names a folder'));
const tested = new Set(readFileSync(commandLog, 'utf8').split('\n'));
const untested = COMMANDS.filter(({ name, internal }) => !internal && !tested.has(name)).map(({ name }) => name);
if (untested.length > 0) {
  process.stderr.write(`no long test ran these commands from the installed package: ${untested.join(', ')}\n`);
  process.exitCode = 1;
}
