// Decides which fields of a request's query and body get ids, and from where.

import { findIdField, listIdNames, type WantedId } from './id-fields.ts';
import type { IdSources } from './id-sources.ts';
import { findListLookup } from './list-lookup.ts';
import { listAccessFields } from './login/account-fields.ts';
import { normalize } from './names.ts';
import type { ApiOperation } from './operations.ts';
import { isProfileUpdate, isRead, nounOf, PARAMETER, routeOf } from './routes.ts';
import { type FlatSchema, LeftOutError, USE_OWN_REQUEST } from './schemas.ts';
import type { Api, ChosenId, IdBinding, IdLookup, PlanContext } from './steps.ts';
import { isIdName, type ValueRules } from './values.ts';

/** Returns the rules for a value that needs no id and is not stored. */
export function plainRules({ schemas, scalars }: Api): ValueRules {
  return {
    schemas,
    scalars,
    isWrite: false,
    mayConflict: false,
    isForm: false,
    isIdentifier: () => false,
    needsIdentifier: false,
    findKnown: () => undefined,
    findGiven: () => undefined,
  };
}

/** The ids that a request's query and body use. They are filled in while the values are written. */
export interface UsedIds {
  readonly bindings: IdBinding[];
  /** The id that the body gives to a new object, if the response does not repeat it. */
  chosenId?: ChosenId;
  lookup?: IdLookup;
  /** The object that a request without path parameters acts on, as PUT /pets does. */
  target?: IdBinding | undefined;
}

/** @param inPath the values of the path parameters */
export function createValueRules(
  operation: ApiOperation,
  inPath: readonly IdBinding[],
  context: PlanContext,
  ids: IdSources,
): { rules: ValueRules; used: UsedIds } {
  const { schemas, scalars, routes, names, plan } = context;
  const { path, body, response, statuses } = operation;
  const used: UsedIds = { bindings: [] };
  const repair = context.repairs.get(operation.name);
  const demanded = new Set(repair?.demanded);
  const noun = nounOf(path);
  const isCreator = routes.isCreator(operation);
  const pathNames = [...path.matchAll(PARAMETER)].map(([, name = '']) => name);
  const lastName = routeOf(path).endsWith('}') ? pathNames.at(-1) : undefined;
  const ownId: WantedId =
    (isCreator ? routes.findItemId(operation) : undefined) ?? routes.describeId(operation, lastName ?? 'id', noun);
  const idKeys = findIdField(schemas, body?.schema, ownId)?.keys ?? [];
  const isIdentifier = (name: string, depth: number) => depth === idKeys.length && name === idKeys.at(-1);
  const choosesId = isCreator && findIdField(schemas, response.schema, ownId) === undefined && !isIdName(idKeys.at(-1) ?? 'id');
  const creator =
    isCreator || pathNames.length > 0
      ? undefined
      : routes.findCreator(routeOf(path).replace(/\/(update|edit|delete|remove|get)$/, ''));

  const use = (binding: IdBinding | undefined, { type }: FlatSchema) => {
    if (binding === undefined) return undefined;
    used.bindings.push(binding);
    const { step } = binding;
    const mayBeNumber = step !== undefined && step.operation.response.schema === undefined && step.chosenId === undefined;
    return type === 'string' && mayBeNumber ? `String(${binding.use()})` : binding.use();
  };

  const findOwnId = (name: string, schema: FlatSchema, isInBody: boolean): string | undefined => {
    if (lastName !== undefined) return use(inPath.at(-1), schema);
    if (isCreator) {
      const source = scalars.unique(name, schema, undefined);
      if (source === undefined)
        throw new LeftOutError(
          `'${name}' allows so few values that a generated one could match an existing object; ${USE_OWN_REQUEST}`,
        );
      return choosesId && isInBody
        ? (used.chosenId ??= { variable: names.take(`new ${noun} ${name}`), source }).variable
        : undefined;
    }
    if (isInBody && mayChangeMany(operation)) return undefined;
    return use((used.target = ids.fromCreator(plan(creator), { name, type: schema.type, noun }, true)), schema);
  };

  const findKnown = (name: string, schema: FlatSchema, depth: number): string | undefined => {
    const key = normalize(name);
    if (isIdentifier(name, depth) || (depth === 0 && !isCreator && listIdNames(ownId).includes(key)))
      return findOwnId(name, schema, depth > 0);
    const other = key.replace(/(uu)?id$/, '');
    // Django REST framework names a foreign key after its model, as in `site: 3`.
    const isForeignKey =
      depth === 1 &&
      (isCreator || operation.method === 'PUT') &&
      key !== noun &&
      (repair !== undefined || schema.type === 'integer' || schema.keywords['format'] === 'uuid');
    if (!(isIdName(name) || isForeignKey) || other === '') return undefined;
    const idName = !isIdName(name) && schema.keywords['format'] === 'uuid' ? `${name}Id` : name;
    const fromList = () =>
      isCreator || isRead(operation) ? ids.fromList(`/${other}s`, { name: idName, type: schema.type, noun: other }) : undefined;
    return use(
      inPath[pathNames.findIndex((each) => normalize(each) === key)] ??
        ids.fromName(idName, schema.type, operation) ??
        fromList(),
      schema,
    );
  };

  const lookup = isCreator && !choosesId ? findListLookup(operation, ownId, context) : undefined;
  const list = lookup && context.given.findText(lookup.field) === undefined ? plan(lookup.list) : undefined;
  if (lookup !== undefined && list !== undefined && [...list.needs].every((need) => inPath.some(({ step }) => step === need))) {
    const variable = names.take(`new ${noun} ${lookup.field}`);
    used.lookup = { marker: { variable, source: lookup.marker }, list, idSource: lookup.writeId(variable) };
  }

  const needsIdentifier = choosesId || creator !== undefined;
  return {
    used,
    rules: {
      ...plainRules(context),
      isWrite: !isRead(operation),
      mayConflict: statuses.includes('409'),
      isIdentifier,
      needsIdentifier,
      needsDistinctBody: isCreator && !choosesId && used.lookup === undefined && repair === undefined,
      findKnown,
      skipsExamples: repair !== undefined,
      demanded,
      // Hashing a new password would take most of the update's time.
      skipsOptionalPassword: operation.method === 'PATCH',
      ...(context.ownsAccount &&
        creator === undefined &&
        isProfileUpdate(operation) && { omitted: listAccessFields(operation, schemas) }),
      // A write with a given id would overwrite an object that exists.
      findGiven: (name, type, depth) => {
        if (used.lookup !== undefined && depth === 1 && name === lookup?.field) return used.lookup.marker.variable;
        const source = context.given.find(name, type);
        return !isRead(operation) && (isIdentifier(name, depth) || (depth <= 1 && name === 'id')) ? undefined : source;
      },
    },
  };
}

/** Whether a request to a collection may apply its body to all items, and not only to the one whose id the body has. */
function mayChangeMany({ method, parameters }: ApiOperation): boolean {
  return method === 'PATCH' || method === 'DELETE' || parameters.some(({ place }) => place === 'query');
}
