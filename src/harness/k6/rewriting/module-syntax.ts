// Replaces `import` and `export` by calls, so that a module becomes a function that can run once for each user.

import type { AnyNode, Declaration, Identifier, Literal, Program } from 'acorn';
import { type Code, OWN, quote, type SourceRange } from './code.ts';
import { namesIn } from './syntax.ts';

/** The variable that holds the module's `ModuleLink`. */
export const MODULE = `${OWN}module`;
const DEFAULT = `${OWN}default`;

/** The imported name of `import * as name`. */
export const NAMESPACE = '*';

export interface ImportedName {
  readonly imported: string;
  /** The variable. Undefined for a name that is only exported again. */
  readonly local: string | undefined;
  readonly offset: number;
}

export interface ImportStatement {
  readonly specifier: string;
  readonly names: readonly ImportedName[];
  readonly offset: number;
}

export interface ModuleSyntax {
  readonly imports: readonly ImportStatement[];
  /** Exported variables. An assignment to one must reach its importers. */
  readonly exportedVariables: ReadonlySet<string>;
  /** The code that declares the exports, and then runs the imports. */
  readonly prologue: string;
  /** The keywords and statements that the prologue replaces. */
  readonly removed: readonly SourceRange[];
}

export function isModuleStatement({ type }: AnyNode): boolean {
  return type === 'ImportDeclaration' || type.startsWith('Export');
}

function nameOf(node: Identifier | Literal): string {
  return node.type === 'Identifier' ? node.name : String(node.value);
}

function declaredBy(declaration: Declaration): string[] {
  return declaration.type === 'VariableDeclaration'
    ? declaration.declarations.flatMap(({ id }) => namesIn(id))
    : [declaration.id.name];
}

/** Returns the name of `export default function name() {}`, or of such a class. */
function ownNameOf(declaration: AnyNode): string | undefined {
  return declaration.type === 'FunctionDeclaration' || declaration.type === 'ClassDeclaration' ? declaration.id?.name : undefined;
}

export function readModuleSyntax({ body }: Program): ModuleSyntax {
  const imports: ImportStatement[] = [];
  const exported = new Map<string, string>();
  const calls: string[] = [];
  const removed: SourceRange[] = [];
  const forward = (source: Literal, names: readonly (readonly [own: string, imported: string])[]): void => {
    const offset = source.start;
    imports.push({
      specifier: nameOf(source),
      offset,
      names: names.map(([, imported]) => ({ imported, local: undefined, offset })),
    });
    calls.push(`${MODULE}.forward(${quote(nameOf(source))},[${names.map((pair) => `[${pair.map(quote).join()}]`).join()}]);`);
  };
  for (const node of body.filter(isModuleStatement)) {
    const declaration = 'declaration' in node ? node.declaration : undefined;
    removed.push({ start: node.start, end: declaration?.start ?? node.end });
    if (node.type === 'ImportDeclaration') {
      const names = node.specifiers.map((each) => ({
        imported:
          each.type === 'ImportSpecifier'
            ? nameOf(each.imported)
            : each.type === 'ImportDefaultSpecifier'
              ? 'default'
              : NAMESPACE,
        local: each.local.name,
        offset: each.start,
      }));
      imports.push({ specifier: nameOf(node.source), names, offset: node.source.start });
      const assignments = names.map(({ imported, local }) => `${local}=${OWN}read(${quote(imported)});`).join('');
      calls.push(`${MODULE}.import(${quote(nameOf(node.source))},(${OWN}read)=>{${assignments}});`);
    } else if (node.type === 'ExportAllDeclaration')
      forward(node.source, [[node.exported ? nameOf(node.exported) : NAMESPACE, NAMESPACE]]);
    else if (node.type === 'ExportDefaultDeclaration') exported.set('default', ownNameOf(node.declaration) ?? DEFAULT);
    else if (node.type === 'ExportNamedDeclaration') {
      const pairs = node.specifiers.map(({ exported: own, local }) => [nameOf(own), nameOf(local)] as const);
      if (node.source) forward(node.source, pairs);
      else for (const [own, local] of pairs) exported.set(own, local);
      for (const name of node.declaration ? declaredBy(node.declaration) : []) exported.set(name, name);
    }
  }
  const locals = imports.flatMap(({ names }) => names.flatMap(({ local }) => local ?? []));
  const getters = [...exported].map(([own, local]) => `[${quote(own)},()=>${local}]`);
  const prologue = `${locals.length === 0 ? '' : `let ${locals.join()};`}${MODULE}.export([${getters.join()}]);${calls.join('')}`;
  return { imports, exportedVariables: new Set(exported.values()), prologue, removed };
}

/** Returns what remains of an `import` or `export` statement, whose removed parts `copied` has as blanks. */
export function rewriteModuleStatement(node: AnyNode, copied: Code): Code {
  const isUnnamed = node.type === 'ExportDefaultDeclaration' && ownNameOf(node.declaration) === undefined;
  // The semicolons keep the statements before and after this one apart, also in code without semicolons.
  return isUnnamed ? [`;const ${DEFAULT}=`, copied, ';'] : [';', copied];
}
