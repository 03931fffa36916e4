import { sum } from '../../../../runtime/sum.ts';
import { isWorse } from '../../../verdict/recovery-evidence.ts';
import { listDatabases } from '../../../links/protocols/registry.ts';
import { REMEDIES } from '../advice/remedies.ts';
import { callsOn } from '../call-lists.ts';
import type { Failure } from '../failure.ts';
import { countCalls, tookMs } from '../operations.ts';
import type { Dependency } from '../row-plan.ts';
import type { RunEvidence } from '../run-evidence.ts';
import type { Survey } from '../survey.ts';
import { maySpeak, whyNoCalls, whyStatementsCut } from './obstacles.ts';

const MAX_TIMEOUT_MS = 10_000;
/** A table with fewer statements in the survey may not be used during the failure. */
const MIN_STATEMENTS = 3;
/** A table with a statement for this share of the requests may be one that every route uses, as that of the sessions is. */
const COMMON_SHARE = 0.8;
/** A shorter wait of a route on another table gets no note. */
const MIN_WAIT_MS = 1_000;
const EFFECTS_OF_WAITING = ['spreads', 'hangs'];

export const tableLock: Failure = {
  name: 'table-lock',
  summary:
    "the queries on one busy table wait for up to 11 s, unless the database's timeouts end them. Only for PostgreSQL and MySQL",
  actsOn: 'link',
  isOutage: true,
  imitates: () => 'a migration that locks one table',
  remedyFor: (kind) => (EFFECTS_OF_WAITING.includes(kind) ? REMEDIES.lockTimeout : undefined),
  appliesTo: (dependency, survey) => maySpeak(listDatabases('lock'), dependency, survey),
  whyLeftOut: (dependency, survey) =>
    chooseTable(dependency, survey) === undefined
      ? whyNoCalls(dependency, survey, 'no regular queries on a table were seen')
      : undefined,
  whyUntested: whyStatementsCut,
  plan: (row, { survey, timeoutMs }) => ({
    faults: [
      {
        fault: { kind: 'table-lock', between: [row.from, row.to], table: chooseTable(row, survey) },
        durationMs: Math.min(timeoutMs, MAX_TIMEOUT_MS) + 1_000,
      },
    ],
  }),
  findUnusedPart(row, operation, survey) {
    const table = chooseTable(row, survey) ?? '';
    const evidence = survey.whyTableUnused(operation, row, table);
    return evidence === undefined ? undefined : { name: table, evidence };
  },
  // The link's own statements would count as traffic, and a pool rightly grows while its connections wait.
  skipsDetector: (kind, run) =>
    EFFECTS_OF_WAITING.includes(kind) ? hasDatabaseTimeout(run) : ['amplifies', 'leaks'].includes(kind),
  notes: describeUnprotected,
  describe: ({ to }) => `while a table of \`${to}\` is locked`,
  describePast: ({ to }) => `the lock of a table of \`${to}\``,
};

/** Returns the busiest table that some routes seem not to use, or else the least busy one. */
function chooseTable(dependency: Dependency, survey: Survey): string | undefined {
  const requests = sum(survey.operations, ({ calls }) => calls.length);
  const busiestFirst = [...survey.tablesOf(dependency)]
    .filter(([, statements]) => statements >= MIN_STATEMENTS)
    .toSorted(([nameA, a], [nameB, b]) => b - a || nameA.localeCompare(nameB));
  return (busiestFirst.find(([, statements]) => statements < COMMON_SHARE * requests) ?? busiestFirst.at(-1))?.[0];
}

/** Whether the database has ended the waits in time. Some drivers cancel a statement only when the load gives its request up. */
function hasDatabaseTimeout({ row, statements, members, timeoutMs }: RunEvidence): boolean {
  const blocked = callsOn(row, statements, members).filter(({ fault }) => fault === 'blocked');
  const limitMs = 0.95 * Math.min(timeoutMs, MAX_TIMEOUT_MS);
  // A pipelined statement begins to wait for the lock only when the one before it has ended.
  const waitsMs = [...Map.groupBy(blocked, ({ from, to, connection }) => `${from} ${to} ${connection}`).values()].flatMap((own) =>
    own.map(({ startMs, endMs = startMs }, at) => endMs - Math.max(startMs, own[at - 1]?.endMs ?? startMs)),
  );
  return blocked[0]?.error !== undefined && waitsMs.every((ms) => ms < limitMs);
}

/** Names the routes that a timeout of the database did not protect. */
function describeUnprotected(run: RunEvidence): string[] {
  const names = run.operations
    .filter(
      ({ unusedPart, calm, before, during }) =>
        unusedPart !== undefined &&
        (isWorse(calm, countCalls(during)) || tookMs(during, 0.5) >= MIN_WAIT_MS + 2 * tookMs(before, 0.5)),
    )
    .map(({ name }) => `\`${name}\``);
  if (names.length === 0 || !hasDatabaseTimeout(run)) return [];
  return [
    `the database's timeout ended the waits, but routes on other tables still failed or waited: ${names.join(', ')}. A shorter timeout keeps the pool free for them.`,
  ];
}
