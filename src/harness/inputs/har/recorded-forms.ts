// Recognises recorded requests as forms of earlier pages.

import { attributeOf, type HtmlElement } from '../../workloads/clients/html/elements.ts';
import {
  fieldNamesOf,
  findForms,
  type FormEntry,
  type HtmlForm,
  requestOf,
  submitButtonsOf,
} from '../../workloads/clients/html/forms.ts';
import { type Entry, headerOf, type Visit } from './recording.ts';
import { append } from './response-index.ts';

export type SentField = Entry['request']['headers'][number];

export interface RecordedForm {
  readonly visit: Visit;
  readonly sent: readonly SentField[];
  /** The earlier visit whose page has the form. */
  readonly page: Visit;
  readonly forms: readonly HtmlForm[];
  readonly form: HtmlForm;
  readonly button: HtmlElement | undefined;
  /** The entries that the form had before the user changed it. */
  readonly defaults: readonly FormEntry[];
}

type Offer = Pick<RecordedForm, 'form' | 'button'>;

/** The forms of one page that can send a request to one target, each with a button that does so. */
interface PageOffers extends Pick<RecordedForm, 'page' | 'forms'> {
  /** Position of the page in the recording. */
  readonly position: number;
  readonly offers: readonly Offer[];
}

/** Returns, for each request that has submitted a form, the form that fits best on the latest page that has one. */
export function findRecordedForms(visits: readonly Visit[]): Map<Visit, RecordedForm> {
  const found = new Map<Visit, RecordedForm>();
  // The pages so far, by the target of a form and then by the name of a field that it may send.
  const pages = new Map<string, Map<string, PageOffers[]>>();
  for (const [position, visit] of visits.entries()) {
    const { request, url } = visit;
    const isMultipart = /multipart/i.test(headerOf(request, 'content-type') || (request.postData?.mimeType ?? ''));
    const byField = pages.get(targetOf({ method: request.method, url, isMultipart }));
    const form = byField && findOnLatestPage(visit, byField);
    if (form !== undefined) found.set(visit, form);
    addPage(pages, visit, position);
  }
  return found;
}

function targetOf({ method, url, isMultipart }: { method: string; url: URL | null; isMultipart: boolean }): string {
  return `${method} ${isMultipart} ${url?.href.replace(/#.*/s, '')}`;
}

function addPage(pages: Map<string, Map<string, PageOffers[]>>, page: Visit, position: number): void {
  const forms = formsOf(page);
  const all = forms.flatMap((form) => [...submitButtonsOf(form), undefined].map((button) => ({ form, button })));
  // The target does not depend on the controls, and a form may have thousands.
  const byTarget = Map.groupBy(all, ({ form, button }) => targetOf(requestOf({ ...form, controls: [] }, button)));
  for (const [target, offers] of byTarget) {
    const byField = pages.getOrInsertComputed(target, () => new Map<string, PageOffers[]>());
    const names = [...new Set(offers.map(({ form }) => form))].flatMap(fieldNamesOf);
    // An image button sends the coordinates of the click, under names that no control has.
    const ofImages = offers.flatMap(entriesOfButton).map(([name]) => name);
    const pageOffers = { page, position, forms, offers };
    for (const name of new Set([...names, ...ofImages])) append(byField, name, pageOffers);
  }
}

function entriesOfButton({ form, button }: Offer): readonly FormEntry[] {
  return button === undefined ? [] : requestOf({ ...form, controls: [button] }, button).entries;
}

function findOnLatestPage(visit: Visit, byField: ReadonlyMap<string, readonly PageOffers[]>): RecordedForm | undefined {
  const sent = formFieldsOf(visit.request) ?? [];
  const lists = [...new Set(sent.map(({ name }) => name))].map((name) => byField.get(name) ?? []);
  for (const page of latestFirst(lists)) {
    const best = findOnPage(visit, sent, page);
    if (best !== undefined) return best;
  }
  return undefined;
}

/** Merges lists that are each in the order of the recording. */
function* latestFirst(lists: readonly (readonly PageOffers[])[]): Generator<PageOffers> {
  const cursors = lists.map((list) => ({ list, at: list.length - 1 }));
  for (;;) {
    const heads = cursors.flatMap(({ list, at }) => list[at] ?? []);
    if (heads.length === 0) return;
    const latest = heads.reduce((a, b) => (b.position > a.position ? b : a));
    yield latest;
    for (const cursor of cursors) if (cursor.list[cursor.at] === latest) cursor.at--;
  }
}

function findOnPage(visit: Visit, sent: readonly SentField[], { page, forms, offers }: PageOffers): RecordedForm | undefined {
  const valuesByName = new Map<string, Set<FormEntry[1]>>();
  for (const { name, value } of sent) valuesByName.set(name, (valuesByName.get(name) ?? new Set<FormEntry[1]>()).add(value));
  const countSent = (entries: readonly FormEntry[]): number =>
    entries.filter(([name, value]) => valuesByName.get(name)?.has(value) === true).length;
  let best: Offer | undefined;
  let bestLikeness = 0;
  for (const [form, ofForm] of Map.groupBy(offers, (offer) => offer.form)) {
    const known = new Set(fieldNamesOf(form));
    const withoutButton = countSent(requestOf(form, undefined).entries) + sent.filter(({ name }) => known.has(name)).length;
    for (const offer of ofForm) {
      const name = (offer.button && attributeOf(offer.button, 'name')) ?? '';
      const isClicked = name === '' || valuesByName.has(name) || valuesByName.has(`${name}.x`);
      const likeness = withoutButton + countSent(entriesOfButton(offer));
      if (!isClicked || likeness <= bestLikeness) continue;
      best = offer;
      bestLikeness = likeness;
    }
  }
  return best && { ...best, visit, sent, page, forms, defaults: requestOf(best.form, best.button).entries };
}

export function formsOf({ elements, chain }: Visit): HtmlForm[] {
  return findForms(elements, (chain.at(-1) as Entry).request.url);
}

/** Returns the fields of a body that is a form. Undefined for other bodies. */
export function formFieldsOf(request: Entry['request']): readonly SentField[] | undefined {
  const { text = '', params = [], mimeType = '' } = request.postData ?? {};
  const type = headerOf(request, 'content-type') || mimeType;
  if (text === '' && params.length === 0) return undefined;
  if (/x-www-form-urlencoded/i.test(type))
    return text === '' ? params : [...new URLSearchParams(text)].map(([name, value]) => ({ name, value, contentType: '' }));
  return /multipart\/form-data/i.test(type) ? (text === '' ? params : partsOf(text)) : undefined;
}

function partsOf(text: string): Entry['request']['headers'] {
  const [boundary = ''] = text.split('\r\n');
  return text.split(boundary).flatMap((part) => {
    const [, head = '', value = ''] = /^\r\n(.*?)\r\n\r\n(.*?)(?:\r\n)?$/s.exec(part) ?? [];
    const name = /\bname="([^"]*)"/.exec(head)?.[1];
    const fileName = /\bfilename="([^"]*)"/.exec(head)?.[1];
    const contentType = /^content-type: *([^\r]*)/im.exec(head)?.[1] ?? '';
    return name === undefined ? [] : [{ name, value, contentType, ...(fileName !== undefined && { fileName }) }];
  });
}
