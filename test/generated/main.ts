// Plays generated applications, and prints the product's mistakes. See README.md.

import { appendFileSync, existsSync, readdirSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { resolve } from 'node:path';
import { inspect, parseArgs } from 'node:util';
import { errorMessage } from '../../src/runtime/error-message.ts';
import { freshSeed } from '../../src/runtime/random.ts';
import { examine } from './examine.ts';
import { findKnownKind } from './known-kinds.ts';
import { drawTrial, withTests } from './model/draw-trial.ts';
import type { Player } from './model/outcome.ts';
import type { Trial } from './model/trial.ts';
import type { Mistake } from './oracle/mistake.ts';
import { playSeeds } from './play-seeds.ts';
import { playReal, requireDrivers } from './real/play-real.ts';
import { writeProject } from './real/write-project.ts';
import { shrink } from './shrink.ts';
import { type Examined, tally } from './tally.ts';

const USAGE = `Usage: npm run test:generated -- [--seeds 10000] [--from SEED] [--real] [--tests] [--processes COUNT] [--log FILE]
       npm run test:generated -- --seed SEED [--real] [--tests] [--shrink] [--write FOLDER]
test/generated/README.md explains these flags.`;
const PROGRAM = resolve(import.meta.dirname, '../../bin/windtunnel.js');
const MAX_SEED = 2 ** 31;

function print(...lines: string[]): void {
  process.stdout.write(`${lines.join('\n')}\n`);
}

function parseCount(flag: string, text: string): number {
  if (/^[1-9]\d*$/.test(text) && Number(text) <= MAX_SEED) return Number(text);
  throw new Error(`--${flag} must be an integer from 1 to ${MAX_SEED}, not '${text}'.`);
}

function draw(seed: number, hasTests: boolean): Trial {
  return hasTests ? withTests(drawTrial(seed)) : drawTrial(seed);
}

function describeMistake(mistake: Mistake, trial: Trial): string {
  const kind = findKnownKind(mistake, trial);
  return `${mistake.category}: ${mistake.check}: ${mistake.detail}${kind === undefined ? '' : `\n  known: ${kind.name}`}`;
}

/** Resolves with whether the product was right. */
async function replay(drawn: Trial, player: Player | undefined, shrinks: boolean, folder: string | undefined): Promise<boolean> {
  if (folder !== undefined && existsSync(folder) && readdirSync(folder).length > 0)
    throw new Error(`${folder} is not empty. Give --write a new folder.`);
  let trial = drawn;
  let mistakes = await examine(trial, player);
  const wrong = mistakes.filter(({ category }) => category !== 'open figure');
  const chosen = wrong.find((each) => findKnownKind(each, trial) === undefined) ?? wrong[0];
  if (shrinks && chosen !== undefined) {
    const kind = findKnownKind(chosen, trial);
    trial = await shrink(trial, async (smaller) => {
      const found = await examine(smaller, player);
      const isShown = found.some(
        (each) => each.category === chosen.category && each.check === chosen.check && findKnownKind(each, smaller) === kind,
      );
      if (isShown) mistakes = found;
      return isShown;
    });
  }
  print(
    inspect(trial, { depth: Infinity, breakLength: 130, compact: 6 }),
    ...mistakes.map((each) => describeMistake(each, trial)),
  );
  if (chosen === undefined) print('The product made no mistake.');
  if (folder !== undefined) print(`In ${folder}, run: ${process.execPath} ${PROGRAM} ${writeProject(trial, folder).join(' ')}`);
  return chosen === undefined;
}

/** Resolves with whether all mistakes are of known kinds. */
async function playMany(
  seeds: readonly number[],
  player: Player | undefined,
  processes: number,
  log: string | undefined,
  hasTests: boolean,
): Promise<boolean> {
  const examined: Examined[] = [];
  const onSeed = (each: Examined): void => {
    if (log !== undefined) appendFileSync(log, `${JSON.stringify(each)}\n`);
    if (examined.push(each) % Math.ceil(seeds.length / 10) === 0) process.stderr.write(`${examined.length} of ${seeds.length}\n`);
  };
  print(`Playing the seeds ${seeds[0]} to ${seeds.at(-1)}.`);
  if (player === undefined) await playSeeds(seeds, processes, onSeed, hasTests);
  else for (const seed of seeds) onSeed({ seed, mistakes: await examine(draw(seed, hasTests), player) });
  const { lines, unexplained } = tally(examined);
  print(...lines);
  if (unexplained.length > 0)
    print(
      `To examine a new kind, run: npm run test:generated -- --seed ${unexplained[0]} ${player ? '--real' : '--shrink'}${hasTests ? ' --tests' : ''}`,
    );
  return unexplained.length === 0;
}

function main(): Promise<boolean> | boolean {
  const text = { type: 'string' } as const;
  const flag = { type: 'boolean' } as const;
  const { values } = parseArgs({
    options: {
      seed: text,
      seeds: text,
      from: text,
      processes: text,
      log: text,
      write: text,
      real: flag,
      tests: flag,
      shrink: flag,
      help: flag,
    },
  });
  if (values.help === true) {
    print(USAGE);
    return true;
  }
  const misplaced = (values.seed === undefined ? ['shrink', 'write'] : ['seeds', 'from', 'processes', 'log']).find(
    (name) => name in values,
  );
  if (misplaced !== undefined)
    throw new Error(`--${misplaced} ${values.seed === undefined ? 'requires' : 'cannot be combined with'} --seed.`);
  if (values.real === true || values.write !== undefined) requireDrivers();
  const player = values.real === true ? playReal : undefined;
  if (values.seed !== undefined)
    return replay(
      draw(parseCount('seed', values.seed), values.tests === true),
      player,
      values.shrink === true,
      values.write && resolve(values.write),
    );
  const from = values.from === undefined ? 1 + (freshSeed() % (MAX_SEED / 2)) : parseCount('from', values.from);
  const count = parseCount('seeds', values.seeds ?? (player ? '50' : '10000'));
  const needsCompose = player !== undefined && values.tests === true;
  const seeds: number[] = [];
  for (let seed = from; seeds.length < count; seed++)
    if (!needsCompose || drawTrial(seed).application.isComposed) seeds.push(seed);
  return playMany(
    seeds,
    player,
    parseCount('processes', values.processes ?? String(availableParallelism())),
    values.log,
    values.tests === true,
  );
}

try {
  process.exitCode = (await main()) ? 0 : 1;
} catch (error) {
  process.stderr.write(`${errorMessage(error)}\n${USAGE}\n`);
  process.exit(2);
}
