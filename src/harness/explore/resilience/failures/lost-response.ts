import type { Failure } from '../failure.ts';
import { areRegular, writesAmong } from '../call-lists.ts';
import type { Dependency } from '../row-plan.ts';
import type { Survey } from '../survey.ts';
import { whyNoCommits, whyStatementsCut } from './obstacles.ts';

const MAX_ROUTES = 20;

export const lostResponse: Failure = {
  name: 'lost-response',
  summary:
    'the dependency applies each write, and the response is lost: with a reset for 2 s, then in silence for 4 s. Only for commits of databases, and POST, PATCH and gRPC calls that do not look like reads',
  actsOn: 'link',
  isOutage: true,
  failsByChance: true,
  // Each lost response costs a connection.
  skipsDetector: (kind) => kind === 'amplifies',
  whyLeftOut: (dependency, survey) =>
    listWriteRoutes(dependency, survey).length > 0 ? undefined : whyNoCommits(dependency, survey),
  whyUntested: whyStatementsCut,
  plan(row, { survey }) {
    const route = listWriteRoutes(row, survey);
    const statements = new Set(writesAmong(survey.statementsOf(row)).map(({ name }) => name));
    // Some writes must succeed, or those that follow them would never be sent.
    const share = route.length + statements.size === 1 ? 1 : 0.5;
    const mode = ['reset', 'timeout', 'timeout'];
    return {
      faults: [
        {
          fault: { kind: 'lost-response', between: [row.from, row.to], ...(route.length > 0 && { route }), share, mode },
          durationMs: 6_000,
        },
      ],
    };
  },
  imitates: () => 'a connection that breaks just after a write',
  describe: ({ to }) => `when responses of \`${to}\` are lost`,
  describePast: ({ to }) => `the lost responses of \`${to}\``,
};

function listWriteRoutes(dependency: Dependency, survey: Survey): string[] {
  const writes = survey.callsOf(dependency).filter(({ isWrite, route }) => isWrite === true && /^[A-Z]+ \/\S*$/.test(route));
  const routes = [...new Set(writes.map(({ route }) => route))];
  if (!areRegular(writes)) return [];
  return routes.length > MAX_ROUTES ? ['POST', 'PATCH'] : routes;
}
