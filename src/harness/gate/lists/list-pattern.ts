// Matches the names in thresholds.json, and the accepted gaps, against routes, figures and benchmarks.

import { nameQuestion, type PlannedQuestion } from '../../result/parts/questions.ts';
import { spellEntry, spellId, spellRoute } from '../../result/routes/gate-names.ts';

/** An id, or a question, which may have the record of its route. */
export type Listed = string | PlannedQuestion;

export interface ListPattern {
  /** An entry without a space names benchmarks or whole scenarios. */
  readonly isForFigures: boolean;
  matches(listed: Listed): boolean;
}

const WILDCARDS: Readonly<Record<string, string>> = { '**/': '(?:.*/)?', '**': '.*', '*': '[^/]*', '?': '[^/]' };

/** Matches a wildcard, a choice such as '{a,b}', or any other character. */
const GLOB_TOKEN = /\*\*\/|\*\*|\{([^{}]*,[^{}]*)\}|./gsu;

const parsed = new Map<string, ListPattern>();

export function parsePattern(text: string): ListPattern {
  return parsed.getOrInsertComputed(text, compilePattern);
}

function compilePattern(text: string): ListPattern {
  const exactNames = spellEntry(text);
  const expression = new RegExp(`^${translateGlob(text)}/?$`, 'su');
  const isForFigures = text.includes(' ');
  return {
    isForFigures,
    matches: (listed) => listNames(listed, isForFigures).some((name) => exactNames.includes(name) || expression.test(name)),
  };
}

/** Returns the source of a regular expression. Node's `matchesGlob` is for files, and would pass over '/.well-known'. */
function translateGlob(glob: string): string {
  return glob.replaceAll(GLOB_TOKEN, (token, choices?: string) => {
    if (choices !== undefined) return `(?:${choices.split(',').map(translateGlob).join('|')})`;
    return WILDCARDS[token] ?? RegExp.escape(token);
  });
}

/** @param withShortForms whether to add the names without the scenario or the load */
export function listNames(listed: Listed, withShortForms: boolean): string[] {
  const id = typeof listed === 'string' ? listed : nameQuestion(listed);
  if (!withShortForms) return [id];
  if (typeof listed === 'string' || listed.route === undefined) return spellId(id);
  return spellRoute(listed.route, listed.figure);
}
