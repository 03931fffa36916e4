// Runs `windtunnel resilience` on the corpus, and prints how many outages it names.

import { resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { errorMessage } from '../../src/runtime/error-message.ts';
import { inLanes } from '../../src/runtime/lanes.ts';
import { windtunnelProgram } from '../../src/runtime/package-files.ts';
import { CORPORA } from './corpora.ts';
import { chooseResultsFolder, readMatrix, runMatrix, runNamingRows } from './matrices.ts';
import { FORMS, parseForm, requireInstallation } from './members.ts';
import { type Outage, outageName } from './outages.ts';
import { formatScore, formatTally, scoreMatrix } from './score.ts';

const USAGE = `Usage: node test/outages/tally.ts [NAME...] [--form broken|fixed] [--jobs N] [--only ROW | --quick] [--from FOLDER]
  NAME           an outage, or a corpus: libraries, postmortems or jobs (default: all)
  --jobs N       matrices that run at once (default: 1)
  --only ROW     as in windtunnel resilience; may be repeated
  --quick        run only the rows that can name each outage
  --from FOLDER  run nothing, and count the results that an earlier tally kept`;

const print = (text: string): void => void process.stdout.write(`${text}\n`);

const ALL = CORPORA.flatMap(({ outages }) => outages);

function findOutages(name: string): readonly Outage[] {
  const outages = CORPORA.find((corpus) => corpus.name === name)?.outages ?? ALL.filter((outage) => outageName(outage) === name);
  if (outages.length > 0) return outages;
  throw new Error(`there is no outage '${name}'. The outages are ${ALL.map(outageName).join(', ')}`);
}

async function main(): Promise<void> {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: {
      form: { type: 'string' },
      jobs: { type: 'string', default: '1' },
      only: { type: 'string', multiple: true },
      quick: { type: 'boolean' },
      from: { type: 'string' },
      help: { type: 'boolean' },
    },
  });
  if (values.help) return print(USAGE);
  if (!/^[1-9]\d?$/.test(values.jobs)) throw new Error(`--jobs must be a whole number from 1 to 99, not '${values.jobs}'`);
  if (values.quick && values.only) throw new Error('--quick cannot be combined with --only');
  const outages = positionals.length === 0 ? ALL : [...new Set(positionals.flatMap(findOutages))];
  const forms = values.form === undefined ? FORMS : [parseForm(values.form)];
  const trials = outages
    .flatMap((outage) => forms.map((form) => ({ outage, form })))
    .filter(({ outage, form }) => !(values.quick && outage.namedBy === 'no row' && form === 'fixed'));
  const only = (values.only ?? []).map((row) => `--only=${row}`);
  if (values.from === undefined) requireInstallation();
  const results = resolve(values.from ?? chooseResultsFolder());
  print(`results: ${results}\n`);
  const scores = await inLanes(trials, Number(values.jobs), async (trial) => {
    if (values.from === undefined) {
      if (values.quick) await runNamingRows(windtunnelProgram(), results, trial);
      else await runMatrix(windtunnelProgram(), results, trial, only);
    }
    const score = scoreMatrix(trial, readMatrix(results, trial));
    print(formatScore(score));
    return score;
  });
  for (const corpus of CORPORA) {
    const own = scores.filter(({ outage }) => corpus.outages.includes(outage));
    if (own.length > 0) print(`\n${corpus.name}\n${formatTally(own)}`);
  }
}

try {
  await main();
} catch (error) {
  process.stderr.write(`${errorMessage(error)}\n\n${USAGE}\n`);
  process.exitCode = 2;
}
