// Reads a module's imports from its source text, so that imports that have not run yet are found too.

import { type AnyNode, parse } from 'acorn';

export interface WrittenImport {
  /** The imported name. For a computed import, a pattern with '*' for the unknown parts, such as './steps/*.ts'. */
  readonly specifier: string;
  /** A static import runs whenever its module does. The others may never run. */
  readonly kind: 'static' | 'dynamic' | 'require';
  readonly isComputed: boolean;
}

/** Parses a module, and returns its imports. @param code JavaScript, as an ES module or CommonJS @throws SyntaxError */
export function writtenImports(code: string): WrittenImport[] {
  const found: WrittenImport[] = [];
  const pending: unknown[] = [treeOf(code)];
  // Children are appended to `pending` during this loop, so the whole syntax tree is visited.
  for (const value of pending) {
    if (typeof value !== 'object' || value === null) continue;
    const written = importOf(value as AnyNode);
    if (written !== undefined) found.push(written);
    for (const child of Object.values(value)) pending.push(child);
  }
  return found;
}

function treeOf(code: string): AnyNode {
  try {
    return parse(code, { ecmaVersion: 'latest', sourceType: 'module' });
  } catch {
    return parse(code, { ecmaVersion: 'latest', sourceType: 'script', allowReturnOutsideFunction: true });
  }
}

function importOf(node: AnyNode): WrittenImport | undefined {
  if (node.type === 'ImportDeclaration' || node.type === 'ExportAllDeclaration' || node.type === 'ExportNamedDeclaration')
    return node.source ? named(node.source, 'static') : undefined;
  if (node.type === 'ImportExpression') return named(node.source, 'dynamic');
  if (node.type !== 'CallExpression' || node.arguments[0] === undefined) return undefined;
  const callee = nameOf(node.callee);
  if (callee === 'import.meta.resolve') return named(node.arguments[0], 'dynamic');
  // TypeScript turns `import x = require('x')` into a call of `__require`.
  return /^(_*require|(\w+\.)?createRequire\(\))(\.resolve)?$/.test(callee) ? named(node.arguments[0], 'require') : undefined;
}

/** Returns the name of an expression, such as 'require.resolve' or 'createRequire()'. */
function nameOf(node: AnyNode): string {
  if (node.type === 'Identifier') return node.name;
  if (node.type === 'MetaProperty') return 'import.meta';
  if (node.type === 'MemberExpression') return `${nameOf(node.object)}.${nameOf(node.property)}`;
  return node.type === 'CallExpression' ? `${nameOf(node.callee)}()` : '?';
}

function named(node: AnyNode, kind: WrittenImport['kind']): WrittenImport {
  const specifier = patternOf(node);
  return { specifier, kind, isComputed: specifier.includes('*') };
}

function patternOf(node: AnyNode): string {
  if (node.type === 'Literal') return String(node.value);
  if (node.type === 'TemplateLiteral') return node.quasis.map(({ value }) => value.cooked).join('*');
  return node.type === 'BinaryExpression' && node.operator === '+' ? patternOf(node.left) + patternOf(node.right) : '*';
}
