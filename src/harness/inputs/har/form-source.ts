// Generates the call of `submitForm` that repeats a recorded form. The call names only what the user changed, so tokens and other
// hidden fields come from the page that each iteration gets.

import { attributeOf, type HtmlElement } from '../../workloads/clients/html/elements.ts';
import { controlType, fieldNamesOf, type FormEntry, labelsOf, withFormLineBreaks } from '../../workloads/clients/html/forms.ts';
import { chooseButton, chooseForm, isShownAgain } from '../../workloads/clients/html/submit-form.ts';
import { quote } from '../source/scenario-source.ts';
import { type Field, grouped, objectOf } from '../source/literals.ts';
import { formsOf, type RecordedForm, type SentField } from './recorded-forms.ts';
import { looksRandom, type Values } from './values.ts';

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
  const known = new Set(fieldNamesOf(form));
  const controls = Map.groupBy(form.controls, (control) => attributeOf(control, 'name'));
  const defaultsByName = Map.groupBy(defaults, ([name]) => name);
  const sentByName = Map.groupBy(sent, ({ name }) => name);
  const changed = [...known].flatMap((name) => {
    const control = controls.get(name)?.[0] as HtmlElement;
    return changeOf(
      { name, control, defaults: defaultsByName.get(name) ?? [], fields: sentByName.get(name) ?? [] },
      values,
      sourceOf,
    );
  });
  const added = sent.filter(({ name }) => !known.has(name) && !defaultsByName.has(name));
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

/** All that a form and its request have under one name. */
interface NamedField {
  readonly name: string;
  /** The first control. */
  readonly control: HtmlElement;
  readonly defaults: readonly FormEntry[];
  readonly fields: readonly SentField[];
}

/** Returns the code for one field, or nothing if the flow can leave the field as the page has it. */
function changeOf(
  { name, control, defaults, fields }: NamedField,
  values: Values,
  sourceOf: (field: SentField) => Field,
): Field[] {
  const before = defaults.map(([, value]) => (typeof value === 'string' ? withFormLineBreaks(value) : ''));
  const after = fields.map(({ value, fileName }) => fileName ?? withFormLineBreaks(value));
  const type = controlType(control);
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
