// Recognises a recorded request as a form of an earlier page, and generates the call of `submitForm` that repeats it. The call names
// only what the user changed, so tokens and other hidden fields come from the page that each iteration gets.

import { attributeOf, type HtmlElement } from '../../workloads/clients/html/elements.ts';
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
} from '../../workloads/clients/html/forms.ts';
import { chooseButton, chooseForm, isShownAgain } from '../../workloads/clients/html/submit-form.ts';
import { quote } from '../source/scenario-source.ts';
import { type Field, grouped, objectOf } from '../source/literals.ts';
import { type Entry, headerOf, type Visit } from './recording.ts';
import { looksRandom, type Values } from './values.ts';

export type SentField = Entry['request']['headers'][number];

interface RecordedForm {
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

/** Returns the form that fits the request best, on the latest page that has one. @param earlier the latest first */
export function findRecordedForm(visit: Visit, sent: readonly SentField[], earlier: readonly Visit[]): RecordedForm | undefined {
  const isMultipart = /multipart/i.test(headerOf(visit.request, 'content-type') || (visit.request.postData?.mimeType ?? ''));
  const isSent = ([name, value]: FormEntry) => sent.some((field) => field.name === name && field.value === value);
  const likeness = ({ form, defaults }: RecordedForm) =>
    defaults.filter(isSent).length + sent.filter(({ name }) => fieldNamesOf(form).includes(name)).length;
  for (const page of earlier) {
    const forms = formsOf(page);
    const candidates = forms.flatMap((form) =>
      [...submitButtonsOf(form), undefined].flatMap((button): RecordedForm[] => {
        const request = requestOf(form, button);
        const name = button && attributeOf(button, 'name');
        const isClicked = !name || sent.some((field) => field.name === name || field.name === `${name}.x`);
        const isSameUrl = request.url?.href.replace(/#.*/s, '') === visit.url.href.replace(/#.*/s, '');
        const fits = isClicked && isSameUrl && request.method === visit.request.method && request.isMultipart === isMultipart;
        return fits ? [{ visit, sent, page, forms, form, button, defaults: request.entries }] : [];
      }),
    );
    const [best] = candidates.filter((each) => likeness(each) > 0).toSorted((a, b) => likeness(b) - likeness(a));
    if (best !== undefined) return best;
  }
  return undefined;
}

/**
 * Returns source such as `submitForm(http, loginReply, { user: 'ann' }, { ... })`.
 * @param first options that come before those of the form, and `last` those after them
 * @param sourceOf writes the code for a value that was sent
 */
export function submitSource(
  recorded: RecordedForm,
  values: Values,
  first: readonly Field[],
  last: readonly Field[],
  sourceOf: (field: SentField) => Field,
): string {
  const { visit, sent, page, form, defaults } = recorded;
  const known = fieldNamesOf(form);
  const changed = known.flatMap((name) => changeOf(name, recorded, values, sourceOf));
  const added = sent.filter(({ name }) => !known.includes(name) && !defaults.some(([key]) => key === name));
  // A redirect is no proof of success, because a refused form may lead to the same address.
  const isGone = visit.text !== '' && !isShownAgain(form, formsOf(visit));
  const options: Field[] = [
    ...first,
    ...choiceOf(
      recorded,
      changed.map(([name]) => name as string),
      values,
    ),
    ...(added.length === 0 ? [] : [['add', objectOf(grouped(added.map(sourceOf)))] as const]),
    ...last,
    ...(isGone ? [['expectFormGone', 'true'] as const] : []),
  ];
  values.imports.add('submitForm');
  return `submitForm(http, ${values.replyOf(page)}, ${objectOf(changed)}, ${objectOf(options)})`;
}

function formsOf({ elements, chain }: Visit): HtmlForm[] {
  return findForms(elements, (chain.at(-1) as Entry).request.url);
}

/** Returns the code for one field, or nothing if the flow can leave the field as the page has it. */
function changeOf(
  name: string,
  { sent, form, defaults }: RecordedForm,
  values: Values,
  sourceOf: (field: SentField) => Field,
): Field[] {
  const before = defaults
    .filter(([key]) => key === name)
    .map(([, value]) => (typeof value === 'string' ? withFormLineBreaks(value) : ''));
  const fields = sent.filter((field) => field.name === name);
  const after = fields.map(({ value, fileName }) => fileName ?? withFormLineBreaks(value));
  const type = controlType(form.controls.find((control) => attributeOf(control, 'name') === name) as HtmlElement);
  const [old = '', now = ''] = [before[0], after[0]];
  if (JSON.stringify(before) === JSON.stringify(after)) {
    if (type !== 'hidden' || before.length !== 1 || old === '' || !values.isSecret(name, old)) return [];
    values.imports.add('required');
    return [[name, 'required']];
  }
  if (fields.length === 0) return [[name, 'null']];
  // Repeat the typing and not its result. Saving the recorded text again would change nothing, and many applications skip that.
  const kept = now.startsWith(old) ? old : old.trimEnd();
  if (type === 'textarea' && fields.length === 1 && kept !== '' && now.startsWith(kept) && now !== kept) {
    const [, typed] = sourceOf({ name, value: now.slice(kept.length), contentType: '' });
    return [[name, `(text) => text + ${typed}`]];
  }
  return grouped(fields.map(sourceOf));
}

/** Returns the options `form` and `button`, where the defaults would choose another form or button. */
function choiceOf({ forms, form, button }: RecordedForm, names: readonly string[], values: Values): Field[] {
  const isStable = (label: string | undefined): label is string =>
    label !== undefined && !looksRandom(label) && !values.isSecret('', label);
  const label =
    button === undefined ? false : labelsOf(button).find((each) => isStable(each) && chooseButton(form, each) === button);
  const clicked = chooseButton(form, undefined) === button ? undefined : label;
  const chooses = (wanted: string | undefined, among = forms) =>
    chooseForm(
      among,
      names,
      { ...(wanted !== undefined && { form: wanted }), ...(clicked !== undefined && { button: clicked }) },
      '',
    ) === form;
  // Some sites draw a new id or name for each page. So the fields choose the form if they can, and labels with digits come last.
  const isUnique = chooses(undefined) && chooses(undefined, forms.toReversed());
  const [id] = ['id', 'name', 'action']
    .map((name) => attributeOf(form.element, name))
    .filter((each) => !isUnique && isStable(each) && /^[^?]+$/.test(each) && chooses(each))
    .toSorted((a = '', b = '') => Number(/\d/.test(a)) - Number(/\d/.test(b)));
  const wanted = id === undefined ? !chooses(undefined) && String(forms.indexOf(form)) : quote(id);
  return [
    ...(wanted ? [['form', wanted] as const] : []),
    ...(clicked === undefined ? [] : [['button', clicked === false ? 'false' : quote(clicked)] as const]),
  ];
}
