// Divides a module into its named functions and its top level, so that two versions of it can be compared part by part.

import { type AnyNode, parse, type Program } from 'acorn';
import { attempt } from '../../../runtime/attempt.ts';
import { parseFile } from '../../k6/loading/parse.ts';
import { childrenOf, isFunction } from '../../k6/rewriting/syntax.ts';
import type { TextRange } from './nearby-functions.ts';

/** Code that only some calls of its function run, such as the body of an `if`. */
export interface SourceBranch {
  readonly node: AnyNode;
  /** The end of the innermost function around the branch, named or not. */
  readonly functionEnd: number;
}

/** A named function with the anonymous ones in it. */
export interface SourceFunction extends TextRange {
  /** Has the names of the enclosing classes and functions: 'Sessions.flush'. */
  readonly name: string;
  readonly node: AnyNode;
  /** An enclosing branch comes before those inside it. */
  readonly branches: SourceBranch[];
}

export interface SourceModule {
  /** An enclosing function comes before those inside it. */
  readonly functions: readonly SourceFunction[];
  /** Returns a node's syntax, without comments, layout, types and the named functions inside. */
  readonly fingerprint: (node: AnyNode) => string;
  /** Fingerprint of everything outside the functions, such as imports, constants and the fields of classes. */
  readonly topLevel: string;
  /** Fingerprint of the values that other modules can use without calling a function of this one. */
  readonly exportedValues: string;
  /** Returns the line of an offset, in the user's file. */
  readonly findLine: (offset: number) => number;
}

/** Returns undefined for a file that is not JavaScript or TypeScript, or cannot be parsed. */
export function readSourceModule(path: string): SourceModule | undefined {
  const file = /\.[cm]?[jt]s$/.test(path) ? attempt(() => parseFile(path)) : undefined;
  if (file === undefined) return undefined;
  const functions = listFunctions(file.program, file.source);
  const named = new Map(functions.map(({ node, name }) => [node, name]));
  const fingerprint = (node: AnyNode): string => makeFingerprint(node, named);
  const topLevel = fingerprint(file.program);
  return {
    functions,
    fingerprint,
    topLevel,
    exportedValues: functions.length === 0 ? topLevel : file.program.body.filter(exportsValue).map(fingerprint).join(),
    findLine: (offset) => Number.parseInt(file.position(offset)),
  };
}

/** Returns the functions of the JavaScript that ran for a module. Undefined if it cannot be parsed. */
export function readScriptFunctions(script: string): SourceFunction[] | undefined {
  for (const sourceType of ['module', 'commonjs'] as const) {
    const program = attempt(() => parse(script, { ecmaVersion: 'latest', sourceType, preserveParens: true }));
    if (program !== undefined) return listFunctions(program, script);
  }
  return undefined;
}

function exportsValue(node: AnyNode): boolean {
  if (node.type === 'ExportDefaultDeclaration') return node.declaration.type !== 'FunctionDeclaration';
  if (node.type !== 'ExportNamedDeclaration' || node.declaration?.type !== 'VariableDeclaration') return false;
  return node.declaration.declarations.some(({ init }) => !init || !isFunction(init));
}

/** Vite assigns an anonymous default export to a variable, or to a property of its exports. */
const VITE_DEFAULT = /^__vite_ssr_(export_default__|exports__\.default)$/;

function listFunctions(program: Program, source: string): SourceFunction[] {
  const functions: SourceFunction[] = [];
  const visit = (node: AnyNode, outer: readonly string[], owner: SourceFunction | undefined, functionEnd: number): void => {
    const own = nameFunction(node, source)?.replace(VITE_DEFAULT, 'default');
    const scope = own ?? (node.type === 'ClassDeclaration' ? node.id?.name : undefined);
    const path = scope === undefined ? outer : [...outer, scope];
    const inner = own === undefined ? owner : { name: path.join('.'), node, start: node.start, end: node.end, branches: [] };
    if (inner !== undefined && inner !== owner) functions.push(inner);
    for (const child of childrenOf(node)) {
      if (isBranch(child, node)) inner?.branches.push({ node: child, functionEnd });
      visit(child, path, inner, isFunction(node) ? node.end : functionEnd);
    }
  };
  visit(program, [], undefined, program.end);
  return functions;
}

function isBranch(node: AnyNode, parent: AnyNode): boolean {
  if (parent.type === 'IfStatement' || parent.type === 'ConditionalExpression') return node !== parent.test;
  return node.type === 'SwitchCase' || (parent.type === 'CatchClause' && node === parent.body);
}

/** Returns the name that this node gives a function, if it declares or assigns one. */
function nameFunction(node: AnyNode, source: string): string | undefined {
  const nameOf = (key: AnyNode, value: AnyNode | null | undefined): string | undefined =>
    value && isFunction(value) ? source.slice(key.start, key.end).trim().split(/\s/, 1)[0] : undefined;
  switch (node.type) {
    case 'FunctionDeclaration':
      return node.id?.name ?? 'default';
    case 'MethodDefinition':
    case 'PropertyDefinition':
    case 'Property':
      return node.computed ? undefined : nameOf(node.key, node.value);
    case 'VariableDeclarator':
      return nameOf(node.id, node.init);
    case 'AssignmentExpression':
      return nameOf(node.left, node.right);
    default:
      return undefined;
  }
}

function makeFingerprint(root: AnyNode, named: ReadonlyMap<AnyNode, string>): string {
  // A declaration has no effect until it is called, so a new one does not change the code around it.
  const isDeclaration = (node: AnyNode | null): boolean => {
    if (node?.type === 'ExportNamedDeclaration') return isDeclaration(node.declaration ?? null);
    return (node?.type === 'FunctionDeclaration' || node?.type === 'MethodDefinition') && named.has(node);
  };
  return JSON.stringify(root, (key, value: unknown) => {
    if (key === 'start' || key === 'end') return undefined;
    if (typeof value === 'bigint') return String(value);
    if (Array.isArray(value)) return (value as (AnyNode | null)[]).filter((node) => !isDeclaration(node));
    return value === root ? value : (named.get(value as AnyNode) ?? value);
  });
}
