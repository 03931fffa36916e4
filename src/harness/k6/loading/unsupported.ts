// Finds what a file of a script uses and Windtunnel lacks, so that the script is refused before the load.

import type { AnyNode, CallExpression } from 'acorn';
import { MISSING_OF_RESPONSE, missingAuthentication } from '../modules/missing.ts';
import type { ImportStatement } from '../rewriting/module-syntax.ts';
import type { ImmediateCall } from '../rewriting/rewrite.ts';
import { isFunction, propertyName, walk } from '../rewriting/syntax.ts';
import { type ParsedFile, placeIn } from './parse.ts';

const REQUESTS: ReadonlySet<string> = new Set([
  'get',
  'head',
  'post',
  'put',
  'patch',
  'query',
  'del',
  'options',
  'request',
  'batch',
]);
/** Built-in methods that call a function, and have no version that can wait. */
const IMMEDIATE_METHODS: ReadonlySet<string> = new Set(['sort', 'toSorted', 'replace', 'replaceAll', 'groupBy']);
/** Usual names of a parameter that is a response. */
const RESPONSE_NAMES = ['r', 'res', 'resp', 'response'];

export function findUnsupported(
  file: ParsedFile,
  imports: readonly ImportStatement[],
  immediate: readonly ImmediateCall[],
): string[] {
  const localsOf = (specifier: string, imported: readonly string[]): string[] =>
    imports
      .filter((each) => each.specifier === specifier)
      .flatMap(({ names }) => names.flatMap((name) => (imported.includes(name.imported) ? (name.local ?? []) : [])));
  const http = localsOf('k6/http', ['default', '*']);
  const crypto = localsOf('k6/crypto', ['default', '*']);
  const waiting = [...localsOf('k6', ['sleep']), ...localsOf('k6/http', [...REQUESTS])];
  const isOf = (node: AnyNode, objects: readonly string[]): boolean => node.type === 'Identifier' && objects.includes(node.name);
  const waits = (node: AnyNode | null | undefined): node is CallExpression =>
    node?.type === 'CallExpression' &&
    (isOf(node.callee, waiting) ||
      (node.callee.type === 'MemberExpression' &&
        isOf(node.callee.object, http) &&
        REQUESTS.has(propertyName(node.callee) ?? '')));

  const problems: string[] = [];
  const refuse = ({ start }: AnyNode, problem: string): void => void problems.push(`${placeIn(file, start)}: ${problem}`);
  const cannotWait = (call: AnyNode, place: string): void =>
    refuse(call, `a request or sleep cannot wait in ${place}; move it into an ordinary function or method`);
  for (const { call, place } of immediate) if (place !== undefined && waits(call)) cannotWait(call, place);

  const responses = new Set(http.length > 0 ? RESPONSE_NAMES : []);
  walk(file.program, (node) => {
    if (node.type === 'VariableDeclarator' && node.id.type === 'Identifier') {
      if (waits(node.init)) responses.add(node.id.name);
      // It may be parsed JSON. A true response refuses the member when it is read.
      else if (node.init) responses.delete(node.id.name);
    } else if (node.type === 'ImportExpression') refuse(node, 'import() is not available; write an import statement');
    else if (node.type === 'MemberExpression') {
      const name = propertyName(node) ?? '';
      const missing = isOf(node.object, [...responses]) || waits(node.object) ? MISSING_OF_RESPONSE.get(name) : undefined;
      if (missing !== undefined) refuse(node.property, missing);
      if (name === 'md4' && isOf(node.object, crypto))
        refuse(node.property, 'md4 is not available; use md5 or a hash of the SHA family');
    } else if (node.type === 'Property' && isOf(node.key, ['auth']) && node.value.type === 'Literal' && http.length > 0) {
      const missing = missingAuthentication(node.value.value);
      if (missing !== undefined) refuse(node, missing);
    } else if (node.type === 'CallExpression' && node.callee.type === 'MemberExpression') {
      const name = propertyName(node.callee) ?? '';
      for (const callback of IMMEDIATE_METHODS.has(name) ? node.arguments.filter(isFunction) : [])
        walk(callback, (inner) => void (waits(inner) && cannotWait(inner, `the callback of ${name}`)));
    }
  });
  walk(file.program, (node) => {
    if (node.type === 'AwaitExpression' || (node.type === 'ForOfStatement' && node.await))
      refuse(node, 'await is not available outside functions; read files with open(), and send requests in setup()');
    return !isFunction(node);
  });
  return problems;
}
