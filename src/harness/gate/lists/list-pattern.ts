// Matches the names in thresholds.json, and the accepted gaps, against routes, figures and benchmarks.

import { matchesGlob } from 'node:path';
import { nameQuestion, type PlannedQuestion } from '../../result/parts/questions.ts';
import { printRouteId, spellEntry, spellId, spellRoute } from '../../result/routes/gate-names.ts';

/** An id, or a question, which may have the record of its route. */
export type Listed = string | PlannedQuestion;

const WILDCARDS: Readonly<Record<string, string>> = { '**/': '(?:.*/)?', '**': '.*', '*': '[^/]*', '?': '[^/]' };
const WILDCARD_OR_SIGN = /\*\*\/|\*\*|[^\w ]/gu;
/** Matches the rarer syntax of globs, which is left to Node: choices, classes, groups and empty segments. */
const OTHER_SYNTAX = /\{.*(?:,|\.\.).*\}|[[(\\]|\/\.{0,2}\//;

const parsed = new Map<string, ListPattern>();

export function parsePattern(text: string): ListPattern {
  let pattern = parsed.get(text);
  if (pattern === undefined) parsed.set(text, (pattern = new ListPattern(text)));
  return pattern;
}

class ListPattern {
  readonly #text: string;
  readonly #exactNames: readonly string[];
  readonly #expression: RegExp | undefined;
  /** An entry without a space names benchmarks or whole scenarios. */
  readonly isForFigures: boolean;

  constructor(text: string) {
    const source = text.replaceAll(WILDCARD_OR_SIGN, (sign) => WILDCARDS[sign] ?? `\\u{${sign.codePointAt(0)?.toString(16)}}`);
    this.#text = text;
    this.#exactNames = spellEntry(text);
    this.#expression = OTHER_SYNTAX.test(text) ? undefined : new RegExp(`^${source}/?$`, 'su');
    this.isForFigures = text.includes(' ');
  }

  /** Whether the entry matches as text, whatever the punctuation of a route. That is enough to tighten a limit. */
  matches(listed: Listed): boolean {
    return this.#spell(listed, true).some((name) => this.#matchesText(name));
  }

  /**
   * Whether the entry may also loosen a limit or accept a gap. A reviewed entry must not come to excuse more than it did, so its
   * wildcards reach as far as in version 0.20: not past a leading dot, and only to the former name of a route.
   */
  mayExcuse(listed: Listed): boolean {
    const hasNewName = typeof listed !== 'string' && listed.route !== undefined && this.#text.includes(listed.route.name);
    return this.#spell(listed, hasNewName).some(
      (name) => this.#exactNames.includes(name) || (this.#matchesText(name) && matchesGlob(name, this.#text)),
    );
  }

  #matchesText(name: string): boolean {
    if (this.#exactNames.includes(name)) return true;
    if (this.#expression === undefined)
      return matchesGlob(name, this.#text) || matchesGlob(name.replaceAll('/.', '/_'), this.#text);
    return this.#expression.test(name) || this.#expression.test(name.replaceAll(/\/+/g, '/'));
  }

  #spell(listed: Listed, withNewName: boolean): string[] {
    if (typeof listed === 'string') return this.isForFigures ? spellId(listed) : [listed];
    const { route, figure } = listed;
    if (route === undefined) return this.#spell(nameQuestion(listed), withNewName);
    const former = { ...route, name: route.formerName ?? route.name };
    return (withNewName && former.name !== route.name ? [route, former] : [former]).flatMap((each) =>
      this.isForFigures ? spellRoute(each, figure) : nameQuestion({ ...listed, name: printRouteId(each) }),
    );
  }
}
