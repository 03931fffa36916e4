// Checks that no id was given out twice.

import { plural } from '../../../runtime/numbers.ts';
import { describeValue, keyOf } from '../models/model.ts';
import type { Operation } from '../operation.ts';
import { HistoryStructureError } from '../operation.ts';
import { type CheckerVerdict, contradicted } from '../verdict.ts';
import { REMEDIES } from '../remedies.ts';
import { conclude, noEvidence } from '../conclude.ts';

/** Checks `generate` operations. @throws HistoryStructureError for other functions */
export function checkUniqueIds(operations: readonly Operation[]): CheckerVerdict {
  const owners = new Map<unknown, Operation>();
  let twice: readonly [Operation, Operation] | undefined;
  let duplicates = 0;
  let withoutId = 0;
  for (const operation of operations) {
    if (operation.f !== 'generate')
      throw new HistoryStructureError(
        operation.index,
        `an operation in a history of unique ids must be generate, not ${operation.f}`,
      );
    if (operation.outcome !== 'ok') continue;
    if ((operation.output ?? null) === null) {
      withoutId++;
      continue;
    }
    const id = keyOf(operation.output);
    const owner = owners.get(id);
    if (owner === undefined) owners.set(id, operation);
    else {
      twice ??= [owner, operation];
      duplicates++;
    }
  }
  const examined = { checker: 'unique-ids', counts: { ids: owners.size, duplicates } };
  const describe = ({ output }: Operation) => `generate -> ${describeValue(output)}`;
  const proof = twice && contradicted(`${describeValue(twice[0].output)} was given out twice`, twice, describe);
  const gaps = [
    owners.size === 0 && noEvidence('no id was generated', REMEDIES.moreOperations),
    withoutId > 0 && {
      unexamined: withoutId,
      reason: `${plural(withoutId, 'successful operation')} returned no id`,
      remedy: 'Record the id as the value of each `ok`, or the operation as `info`',
    },
  ];
  return { ...examined, ...conclude(proof, gaps) };
}
