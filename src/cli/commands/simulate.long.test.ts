import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { nightly } from '../../runtime/testing/nightly.ts';
import { MUTANTS } from '../../simulate/mutants.ts';
import { changed } from '../../simulate/mutate.ts';
import { search } from '../../simulate/search.ts';
import { installed, start, windtunnel } from '../testing/windtunnel.ts';

/** The first seed that finds each mutant, where it is not 1. `simulate --mutant all` prints them. */
const SEEDS: Readonly<Record<string, number>> = {
  'reads-from-own-commit': 2,
  'reads-left-behind': 5,
  'recovery-by-majority': 88,
  'old-terms-ignored': 18,
  'stalled-disk-leads': 6,
  'transfer-too-early': 12,
  'transfer-for-ever': 21,
  'lease-from-answer': 5,
  'lease-by-ticks': 6,
  'lease-without-margin': 5,
  'lease-despite-heir': 5,
  'lease-forgotten-at-restart': 5,
  'lease-of-former-voters': 280,
  'backlog-ends-at-commit': 6,
  'overloaded-but-applied': 6,
  'only-new-voters-decide': 9,
  'learners-count': 10,
  'configuration-survives': 200,
  'ousted-leader-stays': 12,
  'changes-overlap': 6,
  'segment-names-old-members': 31,
  'snapshot-names-old-members': 11,
  'commits-own-memory': 2,
  'ignores-previous-entry': 53,
  'commits-unmatched': 5,
  'keeps-conflicts-durable': 5,
  'leads-without-majority': 5,
  'compacts-unapplied': 2,
  'segments-deleted-early': 13,
  'votes-from-forgotten-log': 3,
  'installs-old-snapshots': 5,
  'snapshot-unchecked': 93,
  'leads-without-database': 126,
  'snapshot-of-unknown-term': 140,
  'lost-writes-definite': 259,
  'confirms-writes-early': 2,
  'trusts-page-cache': 36,
  'resurrects-replaced-entries': 53,
  'forgets-votes': 3,
  'ignores-place': 26,
  'failed-sync-ignored': 25,
  'torn-writes-accepted': 4,
  'new-segment-nameless': 2,
  'damage-unnoticed': 9,
  'forgets-evicted-sessions': 11,
  'sessions-in-other-order': 5,
};

const { signal } = new AbortController();

const isSampled = (_: unknown, at: number) => at % 4 === 0;
const TRIED = [...MUTANTS.filter(isSampled), ...nightly(...MUTANTS.filter((each, at) => !isSampled(each, at)))];

test.for(TRIED)('the simulation finds the defect $name', { timeout: 1_200_000 }, async ({ name: mutant }) => {
  const recorded = await search({ from: SEEDS[mutant] ?? 1, seeds: 1, mutant, signal });
  // After a change of the cluster or the simulation, a seed may take another course.
  const { failed } = recorded.failed ? recorded : await search({ from: 1, seeds: 300, mutant, signal });
  expect(failed).toBeDefined();
  if (failed !== recorded.failed) process.stderr.write(`To save this search, put into SEEDS: '${mutant}': ${failed?.seed}\n`);
});

test('--mutant all takes one defect after the other, until Ctrl-C', { tags: 'nightly' }, async () => {
  const running = start(['simulate', '--mutant', 'all']);
  for (const { name } of MUTANTS.slice(0, 2)) await running.printed(new RegExp(`^${name} +found after \\d+ seeds`, 'm'));
  running.child.kill('SIGINT');
  expect(await running.ended).toMatchObject({ code: 105 });
});

test('every mutant fits its module in the installed package', () => {
  for (const { name, file, change } of MUTANTS) {
    const source = readFileSync(join(installed().root, 'dist/unbundled/src', `${file}.js`), 'utf8');
    expect(changed(name, source, ...change)).not.toBe(source);
  }
});

/** Minutes for work that takes seconds, because the machine may be busy. */
const TIMEOUT_MS = 600_000;

test(
  'a planted defect is found, explained, and printed as the command that repeats it',
  async () => {
    const found = await windtunnel('simulate', '--mutant', 'reads-by-previous-round', '--nodes', '3', '--seeds', '300');
    expect(found).toMatchObject({ code: 0, err: '' });
    expect(found.out).toMatch(/^seed \d+ violates 'reads are confirmed': /m);
    const [, args = ''] = /^To repeat it: npx --no-install windtunnel (.+)$/m.exec(found.out) ?? [];
    expect(args).toMatch(/^simulate --seeds 1 --from \d+ --nodes 3 --mutant reads-by-previous-round --events$/);
    const again = await windtunnel(...args.split(' '));
    const violation = /^seed .+$/m;
    expect(violation.exec(again.out)?.[0]).toBe(violation.exec(found.out)?.[0]);
  },
  TIMEOUT_MS,
);

test(
  'sound nodes pass, and what happened is counted',
  async () => {
    const { code, out } = await windtunnel('simulate', '--seeds', '3', '--from', '5');
    expect(code).toBe(0);
    expect(out).toMatch(/^3 seeds from 5 on: no invariant was violated\n/);
    expect(out).toMatch(/^ {2}acknowledged +\d/m);
  },
  TIMEOUT_MS,
);
