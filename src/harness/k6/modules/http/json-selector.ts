// The selectors of `response.json(selector)`, in the path syntax of GJSON: 'items.0.id', 'items.#', 'items.#.id' and
// 'items.#(price>10).id'.

import { attempt } from '../../../../runtime/attempt.ts';

export class UnsupportedSelector extends Error {}

/** One part of a path: a query in parentheses, or a key with escapes. */
const PART = /(#\((?:"(?:\\.|[^"\\])*"|[^()"])*\)#?|(?:\\.|[^.\\])*)(?:\.|$)/sy;
const QUERY = /^#\(\s*([^=!<>%]*?)\s*(?:(==?|!=|<=|>=|<|>|%|!%)\s*(.*?)\s*)?\)(#?)$/s;

/** Returns the selected value, or undefined if there is none. @throws UnsupportedSelector for modifiers, pipes and multipaths */
export function selectJson(value: unknown, selector: string): unknown {
  if (/^\w+$/.test(selector)) return childOf(value, selector);
  const parts: string[] = [];
  for (PART.lastIndex = 0; PART.lastIndex < selector.length;) {
    const part = PART.exec(selector)?.[1];
    if (
      part === undefined ||
      (part.startsWith('#(')
        ? !QUERY.test(part)
        : /^[[{!]|(?<!\\)\||^@(?!this$)(?:reverse|ugly|pretty|valid|flatten|join|keys|values|tostr|fromstr|group|dig)\b/.test(
            part,
          ))
    )
      throw new UnsupportedSelector(
        `the selector '${selector}' of json() is not available; call json() without one, and select in JavaScript`,
      );
    parts.push(part);
  }
  return parts.length === 0 ? undefined : follow(value, parts);
}

function follow(value: unknown, [part, ...rest]: readonly string[]): unknown {
  if (part === undefined || value === undefined) return value;
  if (part === '@this') return follow(value, rest);
  const ofEach = (items: readonly unknown[]): unknown[] =>
    items.map((item) => follow(item, rest)).filter((each) => each !== undefined);
  if (Array.isArray(value) && part === '#') return rest.length === 0 ? value.length : ofEach(value);
  const [query, path = '', operator, operand = '', isAll] = QUERY.exec(part) ?? [];
  if (query !== undefined) {
    if (!Array.isArray(value)) return undefined;
    const found = value.filter((item) => compare(path === '' ? item : selectJson(item, path), operator, operand));
    return isAll === '' ? follow(found[0], rest) : ofEach(found);
  }
  const hasWildcard = /(?<!\\)[*?]/.test(part) && typeof value === 'object' && value !== null;
  const key = hasWildcard ? Object.keys(value).find((each) => toPattern(part).test(each)) : part.replaceAll(/\\(.)/gs, '$1');
  return key === undefined ? undefined : follow(childOf(value, key), rest);
}

function childOf(value: unknown, key: string): unknown {
  const has =
    typeof value === 'object' && value !== null && Object.hasOwn(value, key) && !(Array.isArray(value) && key === 'length');
  return has ? (value as Record<string, unknown>)[key] : undefined;
}

function toPattern(wildcards: string): RegExp {
  const literal = (character: string): string => character.replace(/[\\^$.*+?()[\]{}|/]/, '\\$&');
  const source = wildcards.replaceAll(/\\?./gs, (piece) =>
    piece === '*' ? '.*' : piece === '?' ? '.' : literal(piece.slice(-1)),
  );
  return new RegExp(`^${source}$`, 's');
}

function compare(value: unknown, operator: string | undefined, written: string): boolean {
  if (value === undefined || operator === undefined) return value !== undefined;
  const text = written.startsWith('"') ? (attempt(() => JSON.parse(written) as string) ?? written) : written;
  const [left, right] =
    typeof value === 'number' ? [value, Number(text)] : [typeof value === 'string' ? value : JSON.stringify(value), text];
  if (operator.endsWith('%')) return toPattern(text).test(String(left)) === (operator === '%');
  if (operator === '!=') return left !== right;
  return (
    (operator.includes('=') && left === right) ||
    (operator.startsWith('<') && left < right) ||
    (operator.startsWith('>') && left > right)
  );
}
