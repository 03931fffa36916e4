// Rewrites a module of a script into the body of a function, in which calls that look synchronous can wait.

import type { AnyNode, CallExpression, FunctionDeclaration, MethodDefinition, Program, Property } from 'acorn';
import { type CallRewriting, rewriteChain, RUNTIME, waited, waitedConstruction } from './calls.ts';
import { type Code, lineBreaksIn, OWN, render, type RenderedCode, type SourceRange } from './code.ts';
import {
  afterDirectives,
  CALL,
  declareVariables,
  findHoisted,
  findPassedGenerators,
  makesCalls,
  returning,
  wrapBody,
} from './functions.ts';
import { isModuleStatement, MODULE, type ModuleSyntax, rewriteModuleStatement } from './module-syntax.ts';
import { type AnyFunction, childrenOf, isFunction, namesIn } from './syntax.ts';

/** A call in a place that cannot wait. */
export interface ImmediateCall {
  readonly call: CallExpression;
  /** The kind of place, such as 'a getter'. Undefined at the top level of the module. */
  readonly place: string | undefined;
}

export interface RewrittenModule extends RenderedCode {
  readonly immediateCalls: readonly ImmediateCall[];
}

/** The function, or other place, that contains a node. */
type Scope =
  | { readonly kind: 'immediate'; readonly place: string | undefined }
  /** The body of a generator can wait without being wrapped. */
  | { readonly kind: 'plain' | 'async' | 'generator' | 'async-generator'; readonly variables: string[] };

const immediate = (place: string | undefined): Scope => ({ kind: 'immediate', place });

/** Matches the `async` of a function or method, from its start. Comments, and the `static` of a method, may come before it. */
const ASYNC = /(?:static|\s|\/\/.*|\/\*[^]*?\*\/)*async/y;

/** @param syntax undefined for CommonJS */
export function rewriteModule(program: Program, source: string, syntax: ModuleSyntax | undefined): RewrittenModule {
  const rewriter = new Rewriter(program, source, syntax);
  const code = [syntax?.prologue ?? '', rewriter.copy(0, source.length, program.body, immediate(undefined))];
  return { ...render(code, blanked(source, rewriter.removed)), immediateCalls: rewriter.immediateCalls };
}

function blanked(source: string, ranges: readonly SourceRange[]): string {
  const characters = source.split('');
  for (const { start, end } of ranges)
    for (let at = start; at < end; at++) if (!/[\n\r\u2028\u2029]/.test(source.charAt(at))) characters[at] = ' ';
  return characters.join('');
}

class Rewriter {
  readonly immediateCalls: ImmediateCall[] = [];
  readonly removed: SourceRange[];
  readonly #source: string;
  readonly #exported: ReadonlySet<string>;
  readonly #renamed = new Map<FunctionDeclaration, string>();
  /** The method that each function belongs to, which has its keywords. */
  readonly #methods = new Map<AnyNode, MethodDefinition | Property>();
  readonly #passedGenerators: ReadonlySet<AnyNode>;

  constructor(program: Program, source: string, syntax: ModuleSyntax | undefined) {
    this.#passedGenerators = /function\s*\*/.test(source) ? findPassedGenerators(program) : new Set();
    this.#source = source;
    this.#exported = syntax?.exportedVariables ?? new Set();
    this.removed = [...(syntax?.removed ?? [])];
    if (source.startsWith('#!')) this.removed.push({ start: 0, end: source.search(/$/m) });
  }

  /** Copies a part of the source, and rewrites the given nodes in it. */
  copy(start: number, end: number, nodes: readonly AnyNode[], scope: Scope, wrap?: (code: Code, node: AnyNode) => Code): Code {
    const pieces: Code[] = [];
    let at = start;
    for (const node of nodes) {
      const code = this.#rewrite(node, scope);
      pieces.push({ start: at, end: node.start }, wrap?.(code, node) ?? code);
      at = node.end;
    }
    return [pieces, { start: at, end }];
  }

  #copyNode(node: AnyNode, scope: Scope): Code {
    return this.copy(node.start, node.end, childrenOf(node), scope);
  }

  #rewrite(node: AnyNode, scope: Scope): Code {
    if (isFunction(node)) return this.#rewriteFunction(node);
    if (isModuleStatement(node)) return rewriteModuleStatement(node, this.#copyNode(node, scope));
    if (node.type === 'ClassBody') return this.#copyNode(node, immediate('a field of a class'));
    if (node.type === 'MethodDefinition' || (node.type === 'Property' && (node.method || node.kind !== 'init')))
      this.#methods.set(node.value, node);
    if (node.type === 'MetaProperty' && node.meta.name === 'import')
      return [`${MODULE}.meta`, lineBreaksIn(this.#source, node.start, node.end)];
    if (this.#assignsExport(node)) return [` ${MODULE}.changed(`, this.#copyNode(node, scope), ')'];
    if (scope.kind !== 'immediate') return this.#rewriteWaiting(node, scope) ?? this.#copyNode(node, scope);
    if (node.type === 'CallExpression') this.immediateCalls.push({ call: node, place: scope.place });
    return this.#copyNode(node, scope);
  }

  /** Whether a node may assign an exported variable. A local variable with the same name counts too, which does no harm. */
  #assignsExport(node: AnyNode): boolean {
    const target =
      node.type === 'AssignmentExpression' ? node.left : node.type === 'UpdateExpression' ? node.argument : undefined;
    const isPattern = target?.type === 'Identifier' || target?.type === 'ObjectPattern' || target?.type === 'ArrayPattern';
    return isPattern && namesIn(target).some((name) => this.#exported.has(name));
  }

  /** Rewrites a node in a function that can wait. Returns undefined if only its children may change. */
  #rewriteWaiting(node: AnyNode, scope: Exclude<Scope, { readonly kind: 'immediate' }>): Code | undefined {
    const around = (inner: AnyNode, wrap: (code: Code) => Code): Code =>
      this.copy(node.start, node.end, childrenOf(node), scope, (code, child) => (child === inner ? wrap(code) : code));
    const releasing = (code: Code): Code => [` ${CALL}.release((`, code, '))'];
    // oxlint-disable-next-line typescript/switch-exhaustiveness-check
    switch (node.type) {
      case 'CallExpression':
        return rewriteChain(node, this.#callRewriting(scope));
      case 'ChainExpression':
        return hasCall(node.expression) ? rewriteChain(node.expression, this.#callRewriting(scope)) : undefined;
      case 'NewExpression':
        return waitedConstruction(this.#copyNode(node, scope), this.#callRewriting(scope));
      case 'TaggedTemplateExpression':
        return waited(this.#copyNode(node, scope), this.#callRewriting(scope));
      case 'UnaryExpression':
        // `delete` needs the chain itself, and not its value.
        return node.operator === 'delete' && node.argument.type === 'ChainExpression'
          ? this.#copyNode(node, immediate('the operand of delete'))
          : undefined;
      case 'ExpressionStatement':
        // A statement must not begin with an inserted parenthesis, which would continue a line without a semicolon.
        return [' void 0,', this.#copyNode(node, scope)];
      case 'ReturnStatement':
        if (scope.kind !== 'plain') return undefined;
        return node.argument
          ? around(node.argument, (code) => [' ', returning(code)])
          : ['return ', returning('void 0'), ';', lineBreaksIn(this.#source, node.start, node.end)];
      case 'AwaitExpression':
        return scope.kind === 'async' ? around(node.argument, releasing) : undefined;
      case 'ForOfStatement':
        return scope.kind === 'async' && node.await ? around(node.right, releasing) : undefined;
      default:
        return undefined;
    }
  }

  #callRewriting(scope: Exclude<Scope, { readonly kind: 'immediate' }>): CallRewriting {
    return {
      source: this.#source,
      yields: scope.kind === 'generator',
      rewrite: (node) => this.#rewrite(node, scope),
      copy: (start, end, nodes) => this.copy(start, end, nodes, scope),
      declare: () => {
        const name = `${OWN}${scope.variables.length}`;
        scope.variables.push(name);
        return name;
      },
    };
  }

  #rewriteFunction(node: AnyFunction): Code {
    const { body, params } = node;
    const name = node.type === 'FunctionDeclaration' ? this.#renamed.get(node) : undefined;
    const inParameters = immediate('a default value');
    const head =
      name === undefined || !node.id
        ? this.copy(node.start, body.start, params, inParameters)
        : [{ start: node.start, end: node.id.start }, name, this.copy(node.id.end, body.start, params, inParameters)];
    const method = this.#methods.get(node);
    if (this.#passedGenerators.has(node)) return [` ${RUNTIME}.waitingGenerator(`, head, this.#rewriteBody(node), ')'];
    const accessor = method?.kind === 'get' ? 'a getter' : method?.kind === 'set' ? 'a setter' : undefined;
    const place = accessor ?? (node.generator && !node.async ? 'a generator' : undefined);
    if (place !== undefined || !makesCalls(node)) return [head, this.#rewrite(body, immediate(place))];
    if (node.async && !node.generator) this.#removeAsync((method ?? node).start);
    return [head, this.#rewriteBody(node)];
  }

  #rewriteBody(node: AnyFunction): Code {
    const { body } = node;
    const variables: string[] = [];
    const scope = {
      kind: node.generator ? (node.async ? 'async-generator' : 'generator') : node.async ? 'async' : 'plain',
      variables,
    } as const;
    const hoisted = findHoisted(node);
    if (!node.generator) for (const [each, name] of hoisted.renamed) this.#renamed.set(each, name);
    if (body.type !== 'BlockStatement') {
      const value = this.#rewrite(body, scope);
      const statements = ['return ', node.async ? ['(', value, ')'] : returning(value)];
      return ['{', wrapBody(node, { ...hoisted, statements, variables }), '}'];
    }
    const start = afterDirectives(body);
    const statements = this.copy(
      start,
      body.end - 1,
      body.body.filter((each) => each.start >= start),
      scope,
    );
    const inside = node.generator
      ? [declareVariables(variables), statements]
      : wrapBody(node, { ...hoisted, statements, variables });
    return [{ start: body.start, end: start }, inside, { start: body.end - 1, end: body.end }];
  }

  #removeAsync(start: number): void {
    ASYNC.lastIndex = start;
    ASYNC.test(this.#source);
    this.removed.push({ start: ASYNC.lastIndex - 'async'.length, end: ASYNC.lastIndex });
  }
}

function hasCall(link: AnyNode): boolean {
  return link.type === 'CallExpression' || (link.type === 'MemberExpression' && hasCall(link.object));
}
