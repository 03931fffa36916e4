// Says how much of an OpenAPI document a command has reached, so that a pass is not mistaken for one of the whole document.

import { plural } from '../../runtime/numbers.ts';
import { hideSecrets } from '../../runtime/secrets.ts';
import type { RequestFigures } from '../result/parts/requests.ts';
import { cut } from '../result/storage/text-limits.ts';
import type { OpenApiFlow } from './openapi/openapi-flow.ts';

const MAX_NAMED = 5;

/** @param requests the counts of the run. Without them, the text says only what the load was meant to send */
export function describeCoverage(
  { operations, leftOut, secured }: Pick<OpenApiFlow, 'operations' | 'leftOut' | 'secured'>,
  requests?: readonly Pick<RequestFigures, 'name' | 'count' | 'failed'>[],
): string {
  const total = plural(operations.length + leftOut.length, 'operation');
  const behindLogin = (names: readonly string[]): string =>
    secured.length === 0 ? '' : `, ${names.filter((name) => secured.includes(name)).length} of them with a login`;
  if (requests === undefined)
    return `The load was planned with ${operations.length} of ${total}${behindLogin(operations)}.${describeServerErrors(leftOut)}`;
  const rows = Map.groupBy(requests, ({ name }) => name);
  const {
    tested = [],
    failing = [],
    unreached = [],
  } = Object.groupBy(operations, (name) => {
    const own = rows.get(hideSecrets(cut(name, 'name'))) ?? [];
    if (own.some(({ count, failed }) => count > failed)) return 'tested';
    return own.some(({ count }) => count > 0) ? 'failing' : 'unreached';
  });
  const sample = ([first, ...others]: readonly string[]): string =>
    others.length === 0 ? `${first}` : `${first} and ${others.length} more`;
  return [
    `The load tested ${tested.length} of ${total}${behindLogin(tested)}.`,
    ...(failing.length === 0 ? [] : [`${sample(failing)} never succeeded.`]),
    ...(unreached.length === 0 ? [] : [`It did not reach ${sample(unreached)}: an id was missing, or --duration was too short.`]),
  ]
    .join(' ')
    .concat(describeServerErrors(leftOut));
}

/** The trial has named these long before, but they may be the first thing to fix. */
function describeServerErrors(leftOut: OpenApiFlow['leftOut']): string {
  const broken = leftOut.flatMap(({ operation, serverError }) =>
    serverError === undefined ? [] : `${operation} (${serverError})`,
  );
  if (broken.length === 0) return '';
  const more = broken.length > MAX_NAMED ? ` and ${broken.length - MAX_NAMED} more` : '';
  return ` The server failed on ${plural(broken.length, 'operation')}, which the load left out: ${broken.slice(0, MAX_NAMED).join(', ')}${more}.`;
}
