// Finds the forms of a page, and the request that a browser would send for one (HTML standard, "Form submission").

import { ancestorsOf, attributeOf, descendantsOf, hasAttribute, type HtmlElement, textOf } from './elements.ts';
import { chooseFormEncoding, UTF_8 } from './form-encoding.ts';

export interface HtmlForm {
  readonly element: HtmlElement;
  /** The form's enabled inputs, selects, textareas and buttons, in document order. */
  readonly controls: readonly HtmlElement[];
  readonly pageUrl: string;
  /** The URL from which a relative action is resolved. */
  readonly baseUrl: string;
}

export type FormEntry = readonly [name: string, value: string | Blob];

export interface FormRequest {
  readonly method: 'GET' | 'POST';
  /** Null if the action is not a URL. */
  readonly url: URL | null;
  readonly isMultipart: boolean;
  /** The character encoding in which the entries are sent. */
  readonly encoding: string;
  readonly entries: readonly FormEntry[];
}

const CONTROLS: ReadonlySet<string> = new Set(['input', 'select', 'textarea', 'button']);

export function findForms(elements: readonly HtmlElement[], pageUrl: string): HtmlForm[] {
  const base = elements.find((element) => element.tagName === 'base' && hasAttribute(element, 'href'));
  const baseUrl = URL.parse((base && attributeOf(base, 'href')) ?? '', pageUrl)?.href ?? pageUrl;
  const forms = new Map<HtmlElement, HtmlElement[]>(
    elements.filter(({ tagName }) => tagName === 'form').map((form) => [form, []]),
  );
  const formsById = Map.groupBy(forms.keys(), (form) => attributeOf(form, 'id'));
  let lastForm: HtmlElement | undefined;
  for (const element of elements) {
    if (element.tagName === 'form') lastForm = element;
    if (!CONTROLS.has(element.tagName)) continue;
    const ancestors = ancestorsOf(element);
    if ([element, ...ancestors.filter(({ tagName }) => tagName === 'fieldset')].some((each) => hasAttribute(each, 'disabled')))
      continue;
    const id = attributeOf(element, 'form');
    // A form that begins directly inside a table is empty in the tree, but owns the controls that follow it.
    const inTable = /^(table|tbody|tr)$/.test(lastForm?.parentNode?.nodeName ?? '') ? lastForm : undefined;
    const owner = id === undefined ? (ancestors.find((each) => forms.has(each)) ?? inTable) : formsById.get(id)?.[0];
    if (owner !== undefined) forms.get(owner)?.push(element);
  }
  return [...forms].map(([element, controls]) => ({ element, controls, pageUrl, baseUrl }));
}

export function controlType(control: HtmlElement): string {
  if (control.tagName === 'select' || control.tagName === 'textarea') return control.tagName;
  return attributeOf(control, 'type')?.toLowerCase() ?? (control.tagName === 'button' ? 'submit' : 'text');
}

export function submitButtonsOf({ controls }: HtmlForm): HtmlElement[] {
  return controls.filter((control) => /^(submit|image)$/.test(controlType(control)));
}

/** Returns the texts by which a user can choose a button: its name, id, value and label. */
export function labelsOf(button: HtmlElement): string[] {
  const labels = [...['name', 'id', 'value'].map((name) => attributeOf(button, name) ?? ''), collapse(textOf(button))];
  return labels.filter((label) => label !== '');
}

export function fieldNamesOf({ controls }: HtmlForm): string[] {
  return [...new Set(controls.flatMap((control) => attributeOf(control, 'name') || []))];
}

/**
 * Returns the request for a form that the user has not changed.
 * @param button the button that is clicked, if any
 */
export function requestOf(form: HtmlForm, button: HtmlElement | undefined, pageEncoding?: string): FormRequest {
  const labels = attributeOf(form.element, 'accept-charset') ?? pageEncoding;
  const encoding = labels === undefined ? UTF_8 : chooseFormEncoding(labels.split(/[\s,]+/));
  const setting = (name: string) => (button && attributeOf(button, `form${name}`)) ?? attributeOf(form.element, name) ?? '';
  return {
    method: setting('method').toLowerCase() === 'post' ? 'POST' : 'GET',
    url: URL.parse(setting('action') || form.pageUrl, form.baseUrl),
    isMultipart: setting('enctype').toLowerCase() === 'multipart/form-data',
    encoding,
    entries: form.controls.flatMap((control) => entriesOf(control, control === button, encoding)),
  };
}

function entriesOf(control: HtmlElement, isClicked: boolean, encoding: string): FormEntry[] {
  const [name = '', value, type] = [attributeOf(control, 'name'), attributeOf(control, 'value'), controlType(control)];
  if (type === 'image') return isClicked ? ['x', 'y'].map((axis) => [name === '' ? axis : `${name}.${axis}`, '0']) : [];
  if (name === '' || type === 'reset' || type === 'button' || (type === 'submit' && !isClicked)) return [];
  if (type === 'checkbox' || type === 'radio') return hasAttribute(control, 'checked') ? [[name, value ?? 'on']] : [];
  if (type === 'select')
    return selectedOptions(control).map((option) => [name, attributeOf(option, 'value') ?? collapse(textOf(option))]);
  if (type === 'hidden' && name.toLowerCase() === '_charset_') return [[name, encoding === UTF_8 ? 'UTF-8' : encoding]];
  if (type === 'file') return [[name, new File([], '')]];
  return [[name, type === 'textarea' ? textOf(control) : (value ?? '')]];
}

function selectedOptions(select: HtmlElement): HtmlElement[] {
  const options = descendantsOf(select).filter(({ tagName }) => tagName === 'option');
  const isEnabled = (option: HtmlElement) => !hasAttribute(option, 'disabled');
  const selected = options.filter((option) => hasAttribute(option, 'selected'));
  if (hasAttribute(select, 'multiple')) return selected.filter(isEnabled);
  return selected.length > 0 ? selected.slice(-1).filter(isEnabled) : options.filter(isEnabled).slice(0, 1);
}

function collapse(text: string): string {
  return text.replaceAll(/[\t\n\f\r ]+/g, ' ').trim();
}

/** Converts line breaks to CRLF, as browsers do when they send a form. */
export function withFormLineBreaks(text: string): string {
  return text.replaceAll(/\r?\n|\r/g, '\r\n');
}
