// Some services confirm a new object without its id. The flow then gives the object a unique name, and finds it in the list.

import { attempt } from '../../../runtime/attempt.ts';
import { findIdField, findList, type WantedId } from './id-fields.ts';
import { member } from './names.ts';
import type { ApiOperation } from './operations.ts';
import { routeOf } from './routes.ts';
import { TOO_SHORT } from './scalars.ts';
import type { PlanContext } from './steps.ts';

const MARKED_FIELDS = ['name', 'title', 'username', 'email', 'text', 'content', 'description'];

export interface ListLookup {
  readonly list: ApiOperation;
  /** The field of the new object that gets the unique value. */
  readonly field: string;
  /** The source of that value. */
  readonly marker: string;
  /** Returns the source that reads the id from `list`, the response of the list. */
  readonly writeId: (markerVariable: string) => string;
}

/** Returns undefined unless the document shows the id in the list, and not in the creator's response. */
export function findListLookup(
  creator: ApiOperation,
  wanted: WantedId,
  { routes, schemas, scalars }: PlanContext,
): ListLookup | undefined {
  const list = routes.find('GET', routeOf(creator.path));
  if (list === undefined || routes.findItemId(creator) === undefined) return undefined;
  if (findIdField(schemas, creator.response.schema, wanted) !== undefined) return undefined;
  const found = findList(schemas, list.response.schema);
  const id = found && findIdField(schemas, found.items, wanted);
  if (found === undefined || id === undefined) return undefined;
  return attempt(() => {
    const sent = schemas.flatten(creator.body?.schema).properties;
    const field = MARKED_FIELDS.find((name) => sent.has(name) && schemas.flatten(found.items).properties.has(name));
    const schema = schemas.flatten(sent.get(field ?? ''));
    if (field === undefined || schema.type !== 'string' || 'enum' in schema.keywords) return undefined;
    const marker = scalars.unique(field, schema, undefined);
    if (marker === undefined || TOO_SHORT.test(marker)) return undefined;
    const access = (keys: readonly string[]) => keys.map((key) => member(key, true)).join('');
    const writeId = (variable: string) =>
      `findItem(list.json({ bigint: true })${access(found.keys)}, '${field}', ${variable})${access(id.keys)}`;
    return { list, field, marker, writeId };
  });
}
