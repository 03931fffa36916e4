// Decides whether a 404 is the server's failure. It is if the server has just named the object itself, as when POST /notes
// returns the id 7 and GET /notes/7 finds nothing. Any other 404 may be the right response to a made-up request.

import { attempt } from '../../../runtime/attempt.ts';
import { findList } from './id-fields.ts';
import { isRead, PARAMETER, routeOf } from './routes.ts';
import type { Schemas } from './schemas.ts';
import type { FlowStep } from './steps.ts';
import { isIdName } from './values.ts';

/** Fields of objects that a sound server may hide until somebody releases them. */
const RELEASE_FIELD = /draft|publish|approved|moderat/i;

/** Whether the object that a step asks for must exist. @param steps the whole flow, in its order */
export function mustExist(step: FlowStep, steps: readonly FlowStep[], schemas: Schemas): boolean {
  const { idSource: source, operation, pathValues } = step;
  if (source === undefined) return false;
  // The id may be of another collection or parent, and a part such as /notes/{id}/attachment may be missing.
  const collection = routeOf(source.operation.path).replace(/\/(new|create|add)$/, '');
  if (routeOf(operation.path) !== `${collection}/{}`) return false;
  if (pathValues.slice(0, -1).join() !== source.pathValues.join()) return false;
  // With 202, the server creates the object later.
  if (source.operation.statuses.includes('202')) return false;
  const { response, body } = source.operation;
  const object = source.isCreator ? response.schema : findList(schemas, response.schema)?.items;
  if ([object, body?.schema].flatMap((each) => listFields(schemas, each)).some((name) => RELEASE_FIELD.test(name))) return false;
  if (sendsOtherValues(step, source, schemas)) return false;
  return !steps.slice(0, steps.indexOf(step)).some((earlier) => mayRemoveObject(earlier, step));
}

/** A made-up value that the server has not accepted before may name something else that is missing. */
function sendsOtherValues(step: FlowStep, source: FlowStep, schemas: Schemas): boolean {
  const listValues = ({ query, headers, cookies }: FlowStep): string[] => [...query, ...headers, ...cookies].map(String);
  if (listValues(step).some((value) => !listValues(source).includes(value))) return true;
  const accepted = listFields(schemas, source.operation.body?.schema);
  return listFields(schemas, step.operation.body?.schema).some((name) => name !== 'id' && !accepted.includes(name));
}

/** An action such as POST /notes/{id}/archive may hide the object. An update keeps its id, but may change its name or slug. */
function mayRemoveObject({ operation, isCreator, deletes, needs }: FlowStep, step: FlowStep): boolean {
  if (isRead(operation) || isCreator || deletes !== undefined) return false;
  if (![...needs].some((each) => step.needs.has(each))) return false;
  if (!/^(PUT|PATCH)$/.test(operation.method)) return true;
  return [...step.operation.path.matchAll(PARAMETER)].some(([, name = '']) => !isIdName(name));
}

function listFields(schemas: Schemas, schema: unknown): string[] {
  return attempt(() => [...schemas.flatten(schema).properties.keys()]) ?? [];
}
