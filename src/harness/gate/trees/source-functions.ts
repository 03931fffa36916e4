// Divides a module into its named functions and its top level, so that two versions of it can be compared part by part.

import type { AnyNode } from 'acorn';
import { attempt } from '../../../runtime/attempt.ts';
import { parseFile } from '../../k6/loading/parse.ts';
import { childrenOf, isFunction, walk } from '../../k6/rewriting/syntax.ts';

/** A named function with the anonymous ones in it. Offsets are those of the JavaScript that runs. */
export interface SourceFunction {
  /** Has the names of the enclosing classes and functions: 'Sessions.flush'. */
  readonly name: string;
  readonly start: number;
  readonly end: number;
  /** Name and syntax, without comments, layout, types and the named functions inside. */
  readonly fingerprint: string;
}

export interface SourceModule {
  /** An enclosing function comes before those inside it. */
  readonly functions: readonly SourceFunction[];
  /** Fingerprint of everything else, such as imports, constants and the fields of classes. */
  readonly topLevel: string;
  /** Offsets at which a function ends, named or not. */
  readonly ends: ReadonlySet<number>;
}

/** Returns undefined for a file that is not JavaScript or TypeScript, or cannot be parsed. */
export function readSourceModule(path: string): SourceModule | undefined {
  const file = /\.[cm]?[jt]s$/.test(path) ? attempt(() => parseFile(path)) : undefined;
  if (file === undefined) return undefined;
  const named = new Map<AnyNode, string>();
  const findNamed = (node: AnyNode, outer: readonly string[]): void => {
    const own = nameFunction(node, file.source);
    const scope = own ?? (node.type === 'ClassDeclaration' ? node.id?.name : undefined);
    const path = scope === undefined ? outer : [...outer, scope];
    if (own !== undefined) named.set(node, path.join('.'));
    for (const child of childrenOf(node)) findNamed(child, path);
  };
  findNamed(file.program, []);
  const ends = new Set<number>();
  walk(file.program, (node) => void (isFunction(node) && ends.add(node.end)));
  return {
    functions: [...named].map(([node, name]) => ({
      name,
      start: node.start,
      end: node.end,
      fingerprint: `${name} ${makeFingerprint(node, named)}`,
    })),
    topLevel: makeFingerprint(file.program, named),
    ends,
  };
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
