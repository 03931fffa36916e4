// The module `k6/html`, whose selections resemble those of jQuery.

import { parse, serialize } from 'parse5';
import {
  ancestorsOf,
  attributeOf,
  descendantsOf,
  hasAttribute,
  type HtmlElement,
  textOf,
} from '../../../workloads/clients/html/elements.ts';
import { findForms, requestOf } from '../../../workloads/clients/html/forms.ts';
import type { Exports } from '../../loading/instances.ts';
import { inTurn } from '../../rewriting/waiting.ts';
import type { ScriptUser } from '../../user.ts';
import { childrenOf, compileSelector, type Matcher, siblingsAfter, siblingsBefore } from './css-selector.ts';

/** Key of the elements of a selection, which scripts do not see. */
export const ELEMENTS: unique symbol = Symbol('elements');

type Callback = (index: number, item: unknown) => unknown;
type Filter = string | Selection;

export class Selection {
  readonly [ELEMENTS]: readonly HtmlElement[];
  readonly #user: ScriptUser;

  constructor(user: ScriptUser, elements: readonly HtmlElement[]) {
    this.#user = user;
    this[ELEMENTS] = elements;
  }

  /** Selects the document itself, which is like an element without attributes. */
  static parse(user: ScriptUser, text: string): Selection {
    const document = Object.assign(parse(text), { attrs: [], parentNode: null });
    return new Selection(user, [document as unknown as HtmlElement]);
  }

  find(filter: Filter): Selection {
    return this.#relatives(descendantsOf, filter);
  }

  single(filter: Filter): Selection {
    return this.find(filter).first();
  }

  children(filter?: Filter): Selection {
    return this.#relatives(childrenOf, filter);
  }

  parent(filter?: Filter): Selection {
    return this.#relatives((element) => ancestorsOf(element).slice(0, 1), filter);
  }

  parents(filter?: Filter): Selection {
    return this.#relatives(ancestorsOf, filter);
  }

  closest(filter: Filter): Selection {
    const matches = this.#matcher(filter);
    return this.#relatives((element) => [element, ...ancestorsOf(element)].filter(matches).slice(0, 1));
  }

  next(filter?: Filter): Selection {
    return this.#relatives((element) => siblingsAfter(element).slice(0, 1), filter);
  }

  nextAll(filter?: Filter): Selection {
    return this.#relatives(siblingsAfter, filter);
  }

  prev(filter?: Filter): Selection {
    return this.#relatives((element) => siblingsBefore(element).slice(0, 1), filter);
  }

  prevAll(filter?: Filter): Selection {
    return this.#relatives(siblingsBefore, filter);
  }

  filter(filter: Filter | Callback): Selection {
    return this.#select(this[ELEMENTS].filter(this.#matcher(filter)));
  }

  not(filter: Filter | Callback): Selection {
    const matches = this.#matcher(filter);
    return this.#select(this[ELEMENTS].filter((element) => !matches(element)));
  }

  has(filter: Filter): Selection {
    const matches = this.#matcher(filter);
    return this.#select(this[ELEMENTS].filter((element) => descendantsOf(element).some(matches)));
  }

  is(filter: Filter | Callback): boolean {
    return this.filter(filter).size() > 0;
  }

  slice(start: number, end?: number): Selection {
    return this.#select(this[ELEMENTS].slice(start, end));
  }

  eq(index: number): Selection {
    return this.slice(index, index + 1 || undefined);
  }

  first(): Selection {
    return this.eq(0);
  }

  last(): Selection {
    return this.eq(-1);
  }

  size(): number {
    return this[ELEMENTS].length;
  }

  toArray(): Selection[] {
    return this[ELEMENTS].map((element) => this.#select([element]));
  }

  get(index?: number): unknown {
    if (index === undefined) return this.toArray().map((one) => one.get(0));
    const element = this[ELEMENTS].at(index);
    return element && this.#toElement(element);
  }

  each(callback: Callback): unknown {
    return inTurn(
      this[ELEMENTS].keys(),
      (at) => callback(at, this.get(at)),
      () => {},
      () => this,
    );
  }

  map(callback: Callback): unknown {
    const values: unknown[] = [];
    return inTurn(
      this[ELEMENTS].keys(),
      (at) => callback(at, this.eq(at)),
      (value) => void values.push(value),
      () => values,
    );
  }

  attr(name: string, fallback?: unknown): unknown {
    const [element] = this[ELEMENTS];
    return (element && attributeOf(element, name)) ?? fallback;
  }

  text(): string {
    return this[ELEMENTS].map(textOf).join('');
  }

  html(): string | undefined {
    const [element] = this[ELEMENTS];
    return element && serialize(element);
  }

  val(): unknown {
    const [element] = this[ELEMENTS];
    if (element?.tagName === 'textarea') return textOf(element);
    if (element?.tagName === 'option') return attributeOf(element, 'value') ?? textOf(element);
    if (element?.tagName !== 'select') return this.attr('value', element?.tagName === 'input' ? '' : undefined);
    const values = this.first()
      .find('option[selected]')
      .toArray()
      .map((option) => option.val());
    return hasAttribute(element, 'multiple') ? values : values[0];
  }

  serializeArray(): { name: string; value: string }[] {
    return this[ELEMENTS].flatMap((element) => {
      const controls = element.tagName === 'form' ? descendantsOf(element) : [element];
      const [form] = findForms([element, ...descendantsOf(element)], '');
      const { entries } = requestOf(form ?? { element, controls, pageUrl: '', baseUrl: '' }, undefined);
      return entries.flatMap(([name, value]) => (typeof value === 'string' ? [{ name, value }] : []));
    });
  }

  serializeObject(): Record<string, string> {
    return Object.fromEntries(this.serializeArray().map(({ name, value }) => [name, value]));
  }

  serialize(): string {
    return new URLSearchParams(this.serializeArray().map(({ name, value }): [string, string] => [name, value])).toString();
  }

  nextUntil(end?: Filter, filter?: Filter): Selection {
    return this.#until(siblingsAfter, end, filter);
  }

  prevUntil(end?: Filter, filter?: Filter): Selection {
    return this.#until(siblingsBefore, end, filter);
  }

  parentsUntil(end?: Filter, filter?: Filter): Selection {
    return this.#until(ancestorsOf, end, filter);
  }

  contents(): never {
    throw this.#user.refuse('contents() of a selection is not available; use children() or text()');
  }

  data(): never {
    throw this.#user.refuse("data() of a selection is not available; use attr('data-NAME')");
  }

  #until(of: (element: HtmlElement) => HtmlElement[], end: Filter | undefined, filter: Filter | undefined): Selection {
    const isEnd = end ? this.#matcher(end) : () => false;
    return this.#relatives((element) => {
      const all = of(element);
      const at = all.findIndex((each) => isEnd(each));
      return at < 0 ? all : all.slice(0, at);
    }, filter);
  }

  #select(elements: readonly HtmlElement[]): Selection {
    return new Selection(this.#user, elements);
  }

  #relatives(of: (element: HtmlElement) => HtmlElement[], filter: Filter = '*'): Selection {
    return this.#select([...new Set(this[ELEMENTS].flatMap((element) => of(element)))].filter(this.#matcher(filter)));
  }

  #matcher(filter: Filter | Callback): Matcher {
    if (filter instanceof Selection) return (element) => filter[ELEMENTS].includes(element);
    if (typeof filter === 'function')
      return (element) => Boolean(filter(this[ELEMENTS].indexOf(element), this.#select([element])));
    const matches = compileSelector(filter);
    if (matches === undefined) throw this.#user.refuse(`the selector '${filter}' is not available; use standard CSS`);
    return (element) => 'tagName' in element && matches(element);
  }

  #toElement(element: HtmlElement): object {
    const attribute = (name: string) => (): string => attributeOf(element, name) ?? '';
    const methods = {
      selection: () => this.#select([element]),
      nodeName: () => element.nodeName,
      innerHTML: () => serialize(element),
      textContent: () => textOf(element),
      getAttribute: (name: string) => attributeOf(element, name),
      hasAttribute: (name: string) => hasAttribute(element, name),
      id: attribute('id'),
      name: attribute('name'),
      className: attribute('class'),
      value: () => this.#select([element]).val(),
    };
    return new Proxy(methods, {
      get: (own, name): unknown => {
        if (typeof name === 'symbol' || name in own || name === 'then' || name === 'toJSON') return Reflect.get(own, name);
        throw this.#user.refuse(`${name} of an element is not available; it has ${Object.keys(own).join(', ')}`);
      },
    });
  }
}

export function html(user: ScriptUser): Exports {
  return { parseHTML: (text: unknown) => Selection.parse(user, String(text)) };
}
