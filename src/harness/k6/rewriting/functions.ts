// Rewrites the body of a function so that its calls can wait. The body runs in an async arrow function, which keeps `this`,
// `arguments` and `super`. If the body ends without waiting, the function returns or throws at once, as before. See waiting.ts.

import type { AnyNode, BlockStatement, FunctionDeclaration } from 'acorn';
import { RESULT, RUNTIME } from './calls.ts';
import { type Code, OWN } from './code.ts';
import { type AnyFunction, isFunction, namesIn, walk } from './syntax.ts';

/** The variable that holds the `Call` of the running function. */
export const CALL = `${OWN}call`;

/** Whether a function's body makes a call of its own, outside the functions and classes in it. Only then can it wait. */
export function makesCalls({ body }: AnyFunction): boolean {
  let isFound = false;
  walk(body, (node) => {
    isFound ||= node.type === 'CallExpression' || node.type === 'NewExpression' || node.type === 'TaggedTemplateExpression';
    return !isFound && !isFunction(node) && node.type !== 'ClassBody';
  });
  return isFound;
}

/** Returns the offset after the directives of a body, such as 'use strict', which must stay first. */
export function afterDirectives({ start, body }: BlockStatement): number {
  return body.findLast((each) => each.type === 'ExpressionStatement' && each.directive !== undefined)?.end ?? start + 1;
}

/** The declarations that would change their meaning if the body were moved into a block of another function. */
export interface Hoisted {
  /** Parameters that `var` declares again. They must keep their values. */
  readonly parameters: readonly string[];
  /** Functions whose name is declared twice, which a block does not allow. They get a new name, and are assigned to the old one. */
  readonly renamed: ReadonlyMap<FunctionDeclaration, string>;
}

export function findHoisted({ params, body }: AnyFunction): Hoisted {
  const variables = new Set<string>();
  walk(body, (node) => {
    if (node.type === 'VariableDeclaration' && node.kind === 'var')
      for (const name of node.declarations.flatMap(({ id }) => namesIn(id))) variables.add(name);
    return !isFunction(node) && node.type !== 'ClassBody';
  });
  const statements: readonly AnyNode[] = body.type === 'BlockStatement' ? body.body : [];
  const functions = statements.filter((each): each is FunctionDeclaration => each.type === 'FunctionDeclaration');
  const repeated = [...Map.groupBy(functions, ({ id }) => id.name)].flatMap(([name, same]) =>
    same.length > 1 || variables.has(name) ? same : [],
  );
  return {
    parameters: [...new Set(params.flatMap(namesIn))].filter((name) => variables.has(name)),
    renamed: new Map(repeated.map((each) => [each, `${OWN}${each.id.name}_${each.start}`])),
  };
}

export function declareVariables(names: readonly string[]): string {
  return `;let ${[RESULT, ...names].join()};`;
}

export interface BodyParts extends Hoisted {
  /** The rewritten statements. */
  readonly statements: Code;
  readonly variables: readonly string[];
}

/** Returns the statements that replace those of a function. The function itself must not be async any more. */
export function wrapBody(node: AnyFunction, { statements, variables, parameters, renamed }: BodyParts): Code {
  const assignments = [...renamed].map(([{ id }, name]) => `var ${id.name}=${name};`).join('');
  const begin = `;const ${CALL}=new ${RUNTIME}.${node.async ? 'AsyncCall' : 'Call'};return ${CALL}.begin((async(${parameters.join()})=>{`;
  const end = node.async
    ? `}finally{${CALL}.release()}`
    : `;${CALL}.value=void 0}catch(${OWN}error){${CALL}.fail(${OWN}error)}finally{${CALL}.end()}`;
  const newTarget = node.async || node.type === 'ArrowFunctionExpression' ? '' : ',new.target';
  return [begin, declareVariables(variables), 'try{', assignments, statements, end, `})(${parameters.join()})${newTarget})`];
}

/** Returns the expression with which the body of a function that is not async returns a value. An async arrow would await it. */
export function returning(value: Code): Code {
  return [`void(${CALL}.value=(`, value, '))'];
}

/** Returns the generator functions that are arguments of calls, as compiled async functions are. */
export function findPassedGenerators(program: AnyNode): Set<AnyNode> {
  const found = new Set<AnyNode>();
  walk(program, (node) => {
    for (const given of node.type === 'CallExpression' ? node.arguments : []) {
      const inner = given.type === 'ParenthesizedExpression' ? given.expression : given;
      if (inner.type === 'FunctionExpression' && inner.generator && !inner.async && makesCalls(inner)) found.add(inner);
    }
  });
  return found;
}
