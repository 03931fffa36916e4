// Finds the fields of a request that take the user's name and password.

import { attempt } from '../../../../runtime/attempt.ts';
import { asObject } from '../document.ts';
import { isPasswordName, normalize } from '../names.ts';
import type { ApiOperation } from '../operations.ts';
import { LeftOutError, type Schemas, USE_OWN_REQUEST } from '../schemas.ts';
import { findExample } from '../values.ts';

const MAX_DEPTH = 3;
/** Names of the field for the user, the most certain first. */
const USER_NAMES = [
  /^(username|login(name|id)?|identi(fier|ty))$/,
  /e?mail/,
  /^(user|account)(name|id)?$/,
  /^(phone|mobile|(nick)?name$|clientid$)/,
];
const ACCESS_NAMES = /pass|mail|user|login|phone|mobile|role|admin|active|abled|status|verified/;

export interface AccountField {
  readonly name: string;
  readonly isRequired: boolean;
  readonly isText: boolean;
  readonly isEmail: boolean;
}

export interface AccountFields {
  /** The fields that may name the user, the most likely first. */
  readonly users: readonly AccountField[];
  readonly password: AccountField | undefined;
}

function listFields({ body, parameters }: ApiOperation, schemas: Schemas): AccountField[] {
  const list = (name: string, isRequired: boolean, schema: unknown, given: unknown, depth: number): AccountField[] => {
    const { type, properties, required, keywords } = schemas.flatten(schema);
    const example = asObject(given ?? findExample(keywords));
    const names = [...new Set([...properties.keys(), ...Object.keys(example)])];
    if (names.length > 0)
      return depth === MAX_DEPTH
        ? []
        : names.flatMap((key) => list(key, required.has(key), properties.get(key), example[key], depth + 1));
    return [
      {
        name,
        isRequired,
        isText: type === 'string' || type === '',
        isEmail: keywords['format'] === 'email' || /mail/i.test(name),
      },
    ];
  };
  return [{ name: '', isRequired: false, ...body }, ...parameters].flatMap(
    ({ name, isRequired, schema, example }) => attempt(() => list(name, isRequired, schema, example, 0)) ?? [],
  );
}

/** Returns the fields of a profile whose change could lock the flow out. @throws LeftOutError if one is required */
export function listAccessFields(operation: ApiOperation, schemas: Schemas): Set<string> {
  const fields = listFields(operation, schemas).filter(({ name }) => ACCESS_NAMES.test(normalize(name)));
  if (fields.some(({ isRequired }) => isRequired))
    throw new LeftOutError(`it would change the credentials of the login; ${USE_OWN_REQUEST}`);
  return new Set(fields.map(({ name }) => name));
}

export function findAccountFields(operation: ApiOperation, schemas: Schemas): AccountFields {
  const fields = listFields(operation, schemas).filter(({ isText }) => isText);
  const named = (pattern: RegExp) => fields.filter(({ name }) => pattern.test(normalize(name)));
  return {
    users: USER_NAMES.flatMap(named).toSorted((a, b) => Number(b.isRequired) - Number(a.isRequired)),
    password: fields.find(({ name }) => isPasswordName(name)) ?? named(/secret$|^apikey$/)[0],
  };
}
