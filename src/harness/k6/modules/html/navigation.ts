// Finds the requests of `response.submitForm` and `response.clickLink`.

import { findForms, requestOf } from '../../../workloads/clients/html/forms.ts';
import { ELEMENTS, type Selection } from './selection.ts';

export type Navigation = readonly [method: string, url: string, body: unknown, params: unknown];

export interface FormChoice {
  readonly formSelector?: string;
  readonly submitSelector?: string;
  readonly fields?: Readonly<Record<string, unknown>>;
  readonly params?: unknown;
}

export interface LinkChoice {
  readonly selector?: string;
  readonly params?: unknown;
}

export function findSubmission(
  page: Selection,
  pageUrl: string,
  { formSelector = 'form', submitSelector = '[type="submit"]', fields, params }: FormChoice = {},
): Navigation {
  const selected = page.single(formSelector);
  const form = findForms(page.find('*')[ELEMENTS], pageUrl).find(({ element }) => element === selected[ELEMENTS][0]);
  if (form === undefined)
    throw new Error(
      `the response has no form that matches '${formSelector}'; check the response's status, and the formSelector of submitForm()`,
    );
  const { method, url, entries } = requestOf(form, selected.find(submitSelector)[ELEMENTS][0]);
  if (url === null)
    throw new Error(
      `the action of the form '${formSelector}' is not a URL; send the form with http.post() instead of submitForm()`,
    );
  const filled = Map.groupBy(
    entries.filter(([, value]) => typeof value === 'string'),
    ([name]) => name,
  );
  const values = { ...Object.fromEntries([...filled].map(([name, all]) => [name, all.map(([, value]) => value)])), ...fields };
  if (method === 'POST') return [method, url.href, values, params];
  const query = Object.entries(values).flatMap(([name, all]) =>
    [all].flat().map((value): [string, string] => [name, String(value)]),
  );
  url.search = new URLSearchParams(query).toString();
  return [method, url.href, undefined, params];
}

export function findLink(page: Selection, pageUrl: string, { selector = 'a[href]', params }: LinkChoice = {}): Navigation {
  const target = page.find(selector).attr('href');
  if (typeof target !== 'string')
    throw new Error(
      `the response has no link that matches '${selector}'; check the response's status, and the selector of clickLink()`,
    );
  return ['GET', new URL(target, pageUrl).href, undefined, params];
}
