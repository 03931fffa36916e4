import { listDatabases } from '../../../links/protocols/registry.ts';
import type { Failure } from '../failure.ts';
import { maySpeak, whyNoCommits, whyNoOpenConnection, whyStatementsCut } from './obstacles.ts';

/** The failure outlasts `--recovery` by this much. A caller that still uses its old connections then has not recovered. */
const TAIL_MS = 2_000;

export const readOnly: Failure = {
  name: 'read-only',
  summary:
    'open connections refuse writes for 2 s longer than `--recovery`, while new ones work. Only for PostgreSQL, MySQL and Redis',
  actsOn: 'link',
  isOutage: true,
  failsByChance: true,
  imitates: () => 'a switchover, after which the old primary goes on as a replica',
  appliesTo: (dependency, survey) => maySpeak(listDatabases('read-only'), dependency, survey),
  whyLeftOut: (dependency, survey) => whyNoCommits(dependency, survey) ?? whyNoOpenConnection(dependency),
  whyUntested: whyStatementsCut,
  plan: ({ from, to }, { recoveryMs }) => ({
    faults: [{ fault: { kind: 'read-only', between: [from, to] }, durationMs: recoveryMs + TAIL_MS }],
  }),
  // A sound caller replaces all its connections.
  skipsDetector: (kind) => kind === 'amplifies',
  describe: ({ to }) => `while its old connections to \`${to}\` are read-only`,
  describePast: ({ to }) => `the switchover of \`${to}\``,
};
