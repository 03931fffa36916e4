// Documents often differ from their servers in which fields are required. So a refused request is changed, and tried again.

import { attempt } from '../../../../runtime/attempt.ts';
import { normalize } from '../names.ts';
import type { OpenApiFlow } from '../openapi-flow.ts';
import type { RequestRepair } from '../steps.ts';
import type { FailingOperation } from './failing-operations.ts';

const ASKS_FOR_FIELD = /requir|missing|mandatory|blank|empty|null/i;
/** The keys of an error response that are no fields of the request. */
const ENVELOPE = /"(message|code|url|detail|path|status|title|type|field|reason)":/g;

/** Returns the next repair of each operation whose request it would change. @param earlier the repairs that `flow` has */
export function findRepairs(
  flow: OpenApiFlow,
  failing: readonly FailingOperation[],
  earlier: ReadonlyMap<string, RequestRepair>,
): Map<string, RequestRepair> {
  const next = failing.flatMap(({ operation, failure }): [string, RequestRepair][] => {
    if (failure?.code?.startsWith('HTTP_') !== true) return [];
    const { message = '' } = failure;
    const words = ASKS_FOR_FIELD.test(message) ? (message.replaceAll(ENVELOPE, '').match(/[\w-]+/g) ?? []) : [];
    return [[operation, { demanded: [...(earlier.get(operation)?.demanded ?? []), ...words.map(normalize)] }]];
  });
  const repaired = next.length === 0 ? undefined : attempt(() => flow.replan({ repairs: new Map([...earlier, ...next]) }));
  return new Map(
    next.filter(([operation]) => {
      const values = repaired?.planned.get(operation)?.values;
      return values !== undefined && values !== flow.planned.get(operation)?.values;
    }),
  );
}
