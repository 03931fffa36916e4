// The functions with which flows read a page and submit its forms.

import { didYouMean } from '../../../../runtime/did-you-mean.ts';
import { encodeFormData } from '../../http/body.ts';
import { IS_FORM_ACTION } from '../form-action.ts';
import type { FlowHttp, FlowReply, FormValue, SubmitOptions } from '../inputs.ts';
import { unsendable, unsent } from '../request-error.ts';
import { fieldsOf } from '../request-parts.ts';
import { attributeOf, findField, type HtmlElement, parseElements } from './elements.ts';
import { decodePage, encodeText, findPageEncoding, type HtmlPage, percentEncode, UTF_8 } from './form-encoding.ts';
import {
  controlType,
  fieldNamesOf,
  findForms,
  type FormEntry,
  type HtmlForm,
  labelsOf,
  requestOf,
  submitButtonsOf,
  withFormLineBreaks,
} from './forms.ts';

type Page = HtmlPage & Pick<FlowReply, 'url'>;

const FORM_NOT_FOUND = 'FORM_NOT_FOUND';
const URL_ENCODED = 'application/x-www-form-urlencoded';

/**
 * Returns a value from an HTML page, with its entities decoded: that of the first input, textarea or meta tag with this name or
 * id, or of the first attribute of this name that begins with 'data-'. Undefined if the page has none.
 * @example
 * ```ts
 * import { type FlowContext, htmlField } from '@windtunnel/harness/scenario';
 * export async function run({ http }: FlowContext) {
 *   return htmlField(await http.get('/'), 'csrf-token');
 * }
 * ```
 */
export function htmlField(page: Pick<FlowReply, 'text'>, name: string): string | undefined {
  return findField(parseElements(decodePage(page)), name);
}

/**
 * Returns the value, or throws an error with the code VALUE_NOT_FOUND if it is undefined, null or empty.
 * @param description names the value in the message, such as 'the token of GET /login'
 * @example
 * ```ts
 * import { type FlowContext, required } from '@windtunnel/harness/scenario';
 * export async function run({ http }: FlowContext) {
 *   return required((await http.post('/login')).json().token, 'the token of POST /login');
 * }
 * ```
 */
export function required<T>(value: T, description: string): NonNullable<T> {
  if (value !== undefined && value !== null && value !== '') return value;
  throw Object.assign(new Error(`not found: ${description}`), { code: 'VALUE_NOT_FOUND' });
}

/**
 * Submits a form of a page as a browser does: to its action, with its hidden fields and defaults, and with `values` filled in.
 * Rejects with FORM_NOT_FOUND, before anything is sent, if no form has these fields. Otherwise it behaves like `http.post`.
 * @param page an earlier response
 * @example
 * ```ts
 * import { type FlowContext, submitForm } from '@windtunnel/harness/scenario';
 * export async function run({ http }: FlowContext) {
 *   await submitForm(http, await http.get('/login'), { user: 'ann' }, { expectRedirect: '/home' });
 * }
 * ```
 */
export async function submitForm(
  http: FlowHttp,
  page: Page,
  values: Readonly<Record<string, FormValue>> = {},
  options: SubmitOptions = {},
): Promise<FlowReply> {
  if (typeof page?.text !== 'function')
    throw unsendable("submitForm takes http, a response and the values: submitForm(http, await http.get('/login'), { ... })");
  const { form: _, button: label, add = {}, expectFormGone = false, ...others } = options;
  const step = `${options.name === undefined ? '' : `${options.name}: `}the page ${new URL(page.url).pathname}`;
  const form = chooseForm(formsOf(page), Object.keys(values), options, step);
  const {
    method,
    url,
    isMultipart,
    encoding,
    entries: defaults,
  } = requestOf(form, chooseButton(form, label), findPageEncoding(page));
  if (url === null || !/^https?:$/.test(url.protocol))
    throw unsent(
      `${step} has a form whose action is not an http or https URL: send its request yourself, with http.post`,
      FORM_NOT_FOUND,
    );
  const entries = [...fillIn(defaults, values, step), ...fieldsOf('add', add)];
  const { origin } = new URL(page.url);
  const headers = {
    referer: url.origin === origin ? page.url : `${origin}/`,
    ...(method === 'POST' && { origin }),
    ...(method === 'POST' && !isMultipart && { 'content-type': URL_ENCODED + (encoding === UTF_8 ? ';charset=UTF-8' : '') }),
    ...others.headers,
  };
  if (method === 'GET') url.search = urlEncoded(entries, encoding);
  const body = method === 'GET' ? undefined : isMultipart ? multipart(entries, encoding) : urlEncoded(entries, encoding);
  const request = { ...others, headers, body, [IS_FORM_ACTION]: true };
  const reply = await http.request(method, url.href, request);
  if (!expectFormGone) return reply;
  if (isShownAgain(form, formsOf(reply))) throw refused(`${step} has a form that the server showed again`);
  const wasSentAway = reply.url !== url.href && options.expectRedirect === undefined;
  if (wasSentAway && asksForPassword(reply) && !asksForPassword(page))
    throw refused(`${step} has a form that led to a login at ${new URL(reply.url).pathname}`);
  return reply;
}

function refused(observation: string): Error {
  return Object.assign(
    new Error(`${observation}, so it was not accepted. Correct the values that you fill in, or log in first`),
    { code: 'FORM_REFUSED' },
  );
}

function asksForPassword(page: Page): boolean {
  return parseElements(decodePage(page)).some((element) => element.tagName === 'input' && controlType(element) === 'password');
}

function formsOf(page: Page): HtmlForm[] {
  return findForms(parseElements(decodePage(page)), page.url);
}

/** Whether one of `later` has all the fields of `form`. */
export function isShownAgain(form: HtmlForm, later: readonly HtmlForm[]): boolean {
  const names = fieldNamesOf(form);
  return later.map((each) => new Set(fieldNamesOf(each))).some((others) => names.every((name) => others.has(name)));
}

/** Returns the first form that fits the options and has the fields. @throws Error that says what the page lacks */
export function chooseForm(forms: readonly HtmlForm[], names: readonly string[], options: SubmitOptions, step: string): HtmlForm {
  const { form: wanted, button } = options;
  const refuse = (problem: string): never => {
    throw unsent(`${step} has no form${problem}`, FORM_NOT_FOUND);
  };
  const isWanted = ({ element }: HtmlForm, at: number) =>
    wanted === undefined || [at, ...['id', 'name', 'action'].map((name) => attributeOf(element, name))].includes(wanted);
  const named = forms.filter(isWanted);
  if (named.length === 0) refuse(wanted === undefined ? '' : ` '${wanted}'`);
  const missingIn = (form: HtmlForm) => {
    const known = new Set(fieldNamesOf(form));
    return names.filter((name) => !known.has(name));
  };
  const complete = named.filter((form) => missingIn(form).length === 0);
  if (complete.length === 0) {
    const nearest = named
      .toSorted((a, b) => fieldNamesOf(b).length - fieldNamesOf(a).length)
      .reduce((a, b) => (missingIn(b).length < missingIn(a).length ? b : a));
    const [[missing = ''], known] = [missingIn(nearest), fieldNamesOf(nearest)];
    refuse(
      ` with the field '${missing}'${didYouMean(missing, known) || `; the nearest form has ${known.join(', ') || 'no fields'}`}`,
    );
  }
  const found = complete.find((form) => typeof button !== 'string' || chooseButton(form, button) !== undefined);
  if (found !== undefined) return found;
  const labels = complete.flatMap(submitButtonsOf).flatMap((each) => labelsOf(each).slice(-1));
  return refuse(
    ` with the button '${button}'; the buttons are ${labels.map((each) => `'${each}'`).join(', ') || 'unnamed or missing'}`,
  );
}

export function chooseButton(form: HtmlForm, label: SubmitOptions['button']): HtmlElement | undefined {
  return label === false
    ? undefined
    : submitButtonsOf(form).find((button) => label === undefined || labelsOf(button).includes(label));
}

/** Replaces the entries of the fields in `values`, and keeps the form's order. */
function fillIn(defaults: readonly FormEntry[], values: Readonly<Record<string, FormValue>>, step: string): FormEntry[] {
  const byName = Map.groupBy(defaults, ([name]) => name);
  const filled = (name: string): FormEntry[] => {
    const [given, present] = [values[name], byName.get(name)?.[0]?.[1]];
    const value: unknown =
      typeof given === 'function' ? given(typeof present === 'string' ? present : '', `${name} (${step})`) : given;
    return value === null ? [] : fieldsOf('form', { [name]: value });
  };
  const kept = defaults.flatMap((entry) => {
    if (!Object.hasOwn(values, entry[0])) return [entry];
    return byName.get(entry[0])?.[0] === entry ? filled(entry[0]) : [];
  });
  return [
    ...kept,
    ...Object.keys(values)
      .filter((name) => !byName.has(name))
      .flatMap(filled),
  ];
}

function urlEncoded(entries: readonly FormEntry[], encoding: string): string {
  const textOf = (value: FormEntry[1]) =>
    typeof value === 'string' ? withFormLineBreaks(value) : value instanceof File ? value.name : '';
  return entries.map(([name, value]) => `${percentEncode(name, encoding)}=${percentEncode(textOf(value), encoding)}`).join('&');
}

function multipart(entries: readonly FormEntry[], encoding: string): FormData | Blob {
  const data = new FormData();
  for (const [name, value] of entries) data.append(name, value);
  if (encoding === UTF_8) return data;
  const { type, pieces } = encodeFormData(data);
  return new Blob(
    pieces.map((piece) => (typeof piece === 'string' ? encodeText(piece, encoding) : piece)),
    { type },
  );
}
