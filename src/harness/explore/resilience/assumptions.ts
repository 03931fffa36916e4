// Says where a row rests on the name of a service, a path or a field, because the traffic cannot show the fact.

import { isReadByName } from '../../links/recorder/request-traits.ts';
import { callsOn } from './call-lists.ts';
import type { RowEvidence } from './evidence.ts';
import { failuresAmong } from './operations.ts';
import { isReadinessCheck } from './readiness.ts';

const MAX_NAMED_ROUTES = 3;

/** The sentences name no row, so that the report has each of them once. */
export function notesOnAssumptions(evidence: RowEvidence): string[] {
  return [...describeAssumedReads(evidence), ...describeAssumedKeys(evidence), ...describeAssumedChecks(evidence)];
}

/** Whether a call writes matters if its response was lost, or if it may be the result of a job. */
function describeAssumedReads({ survey, linkCalls, members }: RowEvidence): string[] {
  return survey.dependencies.flatMap((link) => {
    const isWorker = !survey.fronts.includes(link.from) && survey.dependencies.every(({ to }) => to !== link.from);
    const reads = callsOn(link, linkCalls, members).filter(
      ({ route, fault }) => (isWorker || fault === 'lost') && isReadByName(route),
    );
    if (reads.length === 0) return [];
    return `\`${link.from}\` calls ${nameRoutes(reads)} of \`${link.to}\`. A call with such a name is assumed to only read, so it may be repeated or left out. If it changes data, check that with \`verify\`.`;
  });
}

function describeAssumedKeys({ survey, linkCalls, members }: RowEvidence): string[] {
  return survey.dependencies.flatMap((link) => {
    const keyed = callsOn(link, linkCalls, members).filter(
      ({ isWrite, keyDigest, fault }) => isWrite === true && keyDigest !== undefined && fault !== 'answered',
    );
    const repeats = [...Map.groupBy(keyed, ({ route, keyDigest }) => `${route} ${keyDigest}`).values()].flatMap((same) =>
      same.slice(1),
    );
    if (repeats.length === 0) return [];
    return `\`${link.from}\` repeats ${nameRoutes(repeats)} with the same idempotency key or request id. \`${link.to}\` is assumed to apply such a call only once. To check that, use \`verify\`.`;
  });
}

function describeAssumedChecks({ operations, readiness }: RowEvidence): string[] {
  return operations
    .filter((each) => each.whyUnused !== undefined && failuresAmong(each.during).length > 0 && isReadinessCheck(each, readiness))
    .map(
      ({ name }) =>
        `\`${name}\` is assumed to be a readiness check because of its path, so it may fail with a dependency that it does not call. If it must work, give its request another \`name\`.`,
    );
}

function nameRoutes(calls: readonly { readonly route: string }[]): string {
  const routes = [...new Set(calls.map(({ route }) => `\`${route}\``))].sort();
  return `${routes.slice(0, MAX_NAMED_ROUTES).join(', ')}${routes.length > MAX_NAMED_ROUTES ? ' and others' : ''}`;
}
