// Makes the parts of an HTTP request from what a user wrote.

import { type HttpBody, httpBodyOf } from '../http/body.ts';
import { stringifyJson } from './big-json.ts';
import type { RequestOptions } from './inputs.ts';
import { unsendable } from './request-error.ts';

/** Builds the request body from the options. Call it for each attempt, because a form with files can be read only once. */
export function bodyOf({ json, form, body }: RequestOptions): HttpBody | undefined {
  if (body !== undefined) {
    const found = httpBodyOf(body);
    if (found === undefined) throw unsendable('the body is neither text, bytes, a stream, a form nor JSON: pass one of those');
    return json === undefined ? found : { ...found, type: 'application/json' };
  }
  if (json !== undefined && form !== undefined) throw unsendable('a request can have json or form, not both');
  if (json !== undefined) return { type: 'application/json', content: stringifyJson(json) };
  if (form === undefined) return undefined;
  if (form instanceof FormData || form instanceof URLSearchParams) return httpBodyOf(form);
  const fields = fieldsOf('form', form);
  if (fields.every(isText)) return httpBodyOf(new URLSearchParams(fields));
  const multipart = new FormData();
  for (const [name, value] of fields) multipart.append(name, value);
  return httpBodyOf(multipart);
}

/** Appends parameters to the URL's query, without re-encoding the existing ones. */
export function addQuery(url: URL, query: NonNullable<RequestOptions['query']>): void {
  const fields = fieldsOf('query', query);
  if (!fields.every(isText)) throw unsendable('the option query cannot contain a file: send files with the option form');
  if (fields.length > 0) url.search += `${url.search === '' ? '' : '&'}${new URLSearchParams(fields).toString()}`;
}

function isText(field: [string, string | Blob]): field is [string, string] {
  return typeof field[1] === 'string';
}

/** Flattens the values of a form or query. @param option names them in messages */
export function fieldsOf(option: string, fields: Readonly<Record<string, unknown>>): [string, string | Blob][] {
  return Object.entries(fields).flatMap(([name, values]) =>
    [values].flat().map((value): [string, string | Blob] => {
      if (value instanceof Blob) return [name, value];
      if (typeof value === 'string') return [name, value];
      if (typeof value === 'number' || typeof value === 'boolean' || typeof value === 'bigint') return [name, String(value)];
      const found = value === undefined || value === null ? String(value) : 'an object';
      throw unsendable(`${option}.${name} must be text, a number${option === 'form' ? ' or a File' : ''}, not ${found}`);
    }),
  );
}

/** Adds headers under their names in lower case. A header whose value is undefined or null is removed. */
export function addHeaders(all: Record<string, string>, more: Readonly<Record<string, string | undefined>> | undefined): void {
  for (const name in more) {
    const value = more[name] as string | number | null | undefined;
    if (value === undefined || value === null) delete all[name.toLowerCase()];
    else all[name.toLowerCase()] = String(value);
  }
}
