// Runs `windtunnel resilience` on the corpus, and prints how many outages it names.

import { resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { errorMessage } from '../../src/runtime/error-message.ts';
import { inLanes } from '../../src/runtime/lanes.ts';
import { windtunnelProgram } from '../../src/runtime/package-files.ts';
import { chooseResultsFolder, readMatrix, runMatrix } from './matrices.ts';
import { FORMS, parseForm, requireInstallation } from './members.ts';
import { type Outage, OUTAGES } from './outages.ts';
import { formatScore, formatTally, scoreMatrix } from './score.ts';

const USAGE = `Usage: node test/outages/tally.ts [NAME...] [--form broken|fixed] [--jobs N] [--only ROW] [--from FOLDER]
  NAME           a folder of the corpus (default: all)
  --jobs N       matrices that run at once (default: 1)
  --only ROW     as in windtunnel resilience; may be repeated
  --from FOLDER  run nothing, and count the results that an earlier tally kept`;

const print = (text: string): void => void process.stdout.write(`${text}\n`);

function findOutage(name: string): Outage {
  const outage = OUTAGES.find(({ folder }) => folder === name);
  if (outage !== undefined) return outage;
  throw new Error(`there is no outage '${name}'. The outages are ${OUTAGES.map(({ folder }) => folder).join(', ')}`);
}

async function main(): Promise<void> {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: {
      form: { type: 'string' },
      jobs: { type: 'string', default: '1' },
      only: { type: 'string', multiple: true },
      from: { type: 'string' },
      help: { type: 'boolean' },
    },
  });
  if (values.help) return print(USAGE);
  if (!/^[1-9]\d?$/.test(values.jobs)) throw new Error(`--jobs must be a whole number from 1 to 99, not '${values.jobs}'`);
  const outages = positionals.length === 0 ? OUTAGES : [...new Set(positionals)].map(findOutage);
  const forms = values.form === undefined ? FORMS : [parseForm(values.form)];
  const trials = outages.flatMap((outage) => forms.map((form) => ({ outage, form })));
  if (values.from === undefined) requireInstallation();
  const results = resolve(values.from ?? chooseResultsFolder());
  print(`results: ${results}\n`);
  const scores = await inLanes(trials, Number(values.jobs), async (trial) => {
    if (values.from === undefined) await runMatrix(windtunnelProgram(), results, trial, values.only);
    const score = scoreMatrix(trial, readMatrix(results, trial));
    print(formatScore(score));
    return score;
  });
  print(`\n${formatTally(scores)}`);
}

try {
  await main();
} catch (error) {
  process.stderr.write(`${errorMessage(error)}\n\n${USAGE}\n`);
  process.exitCode = 2;
}
