// `windtunnel simulate`: runs many small reference clusters in virtual time, each from a seed.

import { MUTANTS, type Mutant } from '../../simulate/mutants.ts';
import { search, type SearchResult } from '../../simulate/search.ts';
import { INVARIANTS } from '../../simulate/violation.ts';
import { EXIT, UsageError } from '../../runtime/exit-code.ts';
import { didYouMean } from '../../runtime/did-you-mean.ts';
import { freshSeed } from '../../runtime/random.ts';
import { type CommandDefinition, flag, type Invocation, type OptionSpecs, text, wholeNumber } from '../command.ts';
import { catchInterrupts } from '../../harness/run/process/interrupt.ts';

const DEFAULT_SEEDS = 300;
const MAX_NODES = 9;

const OPTIONS = {
  seeds: { short: 'n', placeholder: 'N', description: 'how many seeds', defaultText: String(DEFAULT_SEEDS) },
  from: {
    placeholder: 'SEED',
    description: "the first seed, or 'new' for a random one",
    defaultText: '1',
  },
  nodes: { placeholder: 'N', description: 'size of the cluster', defaultText: '1 to 7, as the seed says' },
  events: { description: 'print everything that happens' },
  mutant: { placeholder: 'NAME', description: "plant a known defect, which must be found; 'all' tries each" },
  'list-mutants': { description: 'list the defects' },
} satisfies OptionSpecs;

type SimulateInvocation = Invocation<typeof OPTIONS>;

export const simulate: CommandDefinition<typeof OPTIONS> = {
  options: OPTIONS,
  notes: `Each seed simulates a small cluster: the real consensus, log, database and sessions run on disks, networks and clocks whose failures are drawn from that seed. The cluster's invariants are checked after every step, and the clients' results are checked too. When the faults have ended, the cluster must serve again.
The same seed always gives the same events. If a seed fails, the output has a command that reproduces the failure.

Exit codes: 0 nothing was found, 95 an invariant was violated, 105 interrupted. With --mutant: 0 the defect was found, 1 it was not.`,
  async run(invocation) {
    if (flag(invocation, 'list-mutants')) {
      const width = Math.max(...MUTANTS.map(({ name }) => name.length));
      for (const { name, about } of MUTANTS) process.stdout.write(`${name.padEnd(width)}  ${about}\n`);
      return EXIT.passed;
    }
    const name = text(invocation, 'mutant');
    // Install one signal handler for all searches. With one handler for each search, a signal between two searches would kill the
    // process.
    using interruption = catchInterrupts(() => process.stderr.write('interrupted\n'));
    const { signal } = interruption;
    if (name === 'all') return await huntAll(invocation, signal);
    return await (name === undefined ? trust(invocation, signal) : hunt(invocation, mutantOf(name), signal));
  },
};

type Failed = NonNullable<SearchResult['failed']>;

interface Range {
  readonly from: number;
  readonly seeds: number;
  readonly nodes: number | undefined;
}

function rangeOf(invocation: SimulateInvocation): Range {
  const from = text(invocation, 'from') === 'new' ? freshSeed() : (wholeNumber(invocation, 'from', 0, 2 ** 52) ?? 1);
  return {
    from,
    seeds: wholeNumber(invocation, 'seeds', 1, 1e9) ?? DEFAULT_SEEDS,
    nodes: wholeNumber(invocation, 'nodes', 1, MAX_NODES),
  };
}

function find(invocation: SimulateInvocation, signal: AbortSignal, mutant?: string): Promise<SearchResult> {
  const onEvent = flag(invocation, 'events') ? (line: string) => void process.stdout.write(`${line}\n`) : undefined;
  return search({ ...rangeOf(invocation), mutant, onEvent, signal });
}

async function trust(invocation: SimulateInvocation, signal: AbortSignal): Promise<number> {
  const { from, seeds, nodes } = rangeOf(invocation);
  const { failed, done, coverage } = await find(invocation, signal);
  if (failed !== undefined) {
    process.stdout.write(describe(failed, nodes));
    return EXIT.violated;
  }
  process.stdout.write(`${done === 1 ? `seed ${from}` : `${done} seeds from ${from} on`}: no invariant was violated\n`);
  process.stdout.write(tableOf(coverage));
  return done < seeds ? EXIT.interrupted : EXIT.passed;
}

async function hunt(invocation: SimulateInvocation, { name }: Mutant, signal: AbortSignal): Promise<number> {
  const { failed, done } = await find(invocation, signal, name);
  if (signal.aborted) return EXIT.interrupted;
  if (failed !== undefined) process.stdout.write(`${describe(failed, rangeOf(invocation).nodes, name)}\n`);
  process.stdout.write(`${name}: ${verdictOf(failed, done, rangeOf(invocation).from)}\n`);
  return failed === undefined ? EXIT.error : EXIT.passed;
}

async function huntAll(invocation: SimulateInvocation, signal: AbortSignal): Promise<number> {
  const width = Math.max(...MUTANTS.map(({ name }) => name.length));
  let missed = 0;
  for (const { name } of MUTANTS) {
    const { failed, done } = await find(invocation, signal, name);
    if (signal.aborted) return EXIT.interrupted;
    if (failed === undefined) missed++;
    process.stdout.write(`${name.padEnd(width)}  ${verdictOf(failed, done, rangeOf(invocation).from)}\n`);
  }
  process.stdout.write(`${MUTANTS.length - missed} of ${MUTANTS.length} mutants were found\n`);
  return missed === 0 ? EXIT.passed : EXIT.error;
}

function verdictOf(failed: SearchResult['failed'], done: number, from: number): string {
  return failed === undefined
    ? `NOT found in ${done} seeds`
    : `found after ${failed.seed - from + 1} seeds: ${failed.violation.invariant}`;
}

function describe({ seed, violation }: Failed, nodes: number | undefined, mutant?: string): string {
  const { invariant, detail, events } = violation;
  const options = [
    `--from ${seed}`,
    ...(nodes === undefined ? [] : [`--nodes ${nodes}`]),
    ...(mutant ? [`--mutant ${mutant}`] : []),
  ];
  return [
    `The last ${events.length} events:`,
    ...events,
    '',
    `seed ${seed} violates '${invariant}': ${detail}`,
    INVARIANTS[invariant],
    '',
    `To repeat it: npx --no-install windtunnel simulate --seeds 1 ${options.join(' ')} --events`,
    '',
  ].join('\n');
}

function tableOf(coverage: ReadonlyMap<string, number>): string {
  const rows = [...coverage].toSorted(([a], [b]) => (a < b ? -1 : 1));
  const width = Math.max(...rows.map(([name]) => name.length));
  return rows.map(([name, count]) => `  ${name.padEnd(width)}  ${count.toLocaleString('en')}\n`).join('');
}

function mutantOf(name: string): Mutant {
  const found = MUTANTS.find((mutant) => mutant.name === name);
  if (found !== undefined) return found;
  const names = MUTANTS.map((mutant) => mutant.name);
  throw new UsageError(`unknown mutant '${name}'${didYouMean(name, names)} (--list-mutants lists them)`);
}
