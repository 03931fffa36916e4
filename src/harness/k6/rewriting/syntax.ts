// Helpers for reading a syntax tree of acorn.

import type { AnyNode, ArrowFunctionExpression, FunctionDeclaration, FunctionExpression, MemberExpression, Pattern } from 'acorn';

export type AnyFunction = FunctionDeclaration | FunctionExpression | ArrowFunctionExpression;

export function isFunction(node: AnyNode): node is AnyFunction {
  return node.type === 'FunctionDeclaration' || node.type === 'FunctionExpression' || node.type === 'ArrowFunctionExpression';
}

function isNode(value: unknown): value is AnyNode {
  return typeof (value as { readonly type?: unknown } | null | undefined)?.type === 'string';
}

/** Returns the children of a node in the order of the source. Of two that overlap, as in `{ a = 1 }`, only the longer is returned. */
export function childrenOf(node: AnyNode): AnyNode[] {
  const all = Object.values(node).flat().filter(isNode);
  let end = -1;
  return all
    .sort((a, b) => a.start - b.start || b.end - a.end)
    .filter((child) => {
      if (child.start < end) return false;
      end = child.end;
      return true;
    });
}

/** Visits a node and its descendants. If `visit` returns false, the children of that node are skipped. */
export function walk(node: AnyNode, visit: (node: AnyNode) => boolean | void): void {
  if (visit(node) !== false) for (const child of childrenOf(node)) walk(child, visit);
}

/** Returns the variables that a pattern declares or assigns. */
export function namesIn(pattern: Pattern | null): string[] {
  switch (pattern?.type) {
    case 'Identifier':
      return [pattern.name];
    case 'ArrayPattern':
      return pattern.elements.flatMap(namesIn);
    case 'ObjectPattern':
      return pattern.properties.flatMap((each) => namesIn(each.type === 'Property' ? each.value : each));
    case 'AssignmentPattern':
      return namesIn(pattern.left);
    case 'RestElement':
      return namesIn(pattern.argument);
    case 'MemberExpression':
    case undefined:
      return [];
  }
}

/** Returns the name in `object.name`, or undefined for `object[key]`. */
export function propertyName({ computed, property }: MemberExpression): string | undefined {
  return !computed && property.type === 'Identifier' ? property.name : undefined;
}
