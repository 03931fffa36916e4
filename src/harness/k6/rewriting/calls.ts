// Rewrites a call so that it waits for a `Pending`. See waiting.ts.

import type { AnyNode, CallExpression, MemberExpression } from 'acorn';
import { type Code, lineBreaksIn, OWN, quote } from './code.ts';
import { propertyName } from './syntax.ts';
import { WAITING_METHODS } from './waiting-methods.ts';

/** The variable that holds the helpers of `runtime.ts`. */
export const RUNTIME = `${OWN}runtime`;
/** The variable that holds the result of the last call. */
export const RESULT = `${OWN}result`;

export interface CallRewriting {
  readonly source: string;
  /** Whether the enclosing function waits with `yield`, as waiting-generator.ts describes. */
  readonly yields: boolean;
  /** Rewrites any other node. */
  readonly rewrite: (node: AnyNode) => Code;
  /** Rewrites a part of the source that contains these nodes. */
  readonly copy: (start: number, end: number, nodes: readonly AnyNode[]) => Code;
  /** Declares a variable in the enclosing function, and returns its name. */
  readonly declare: () => string;
}

/** Appends the rest of a chain of properties and calls to its beginning. */
type Rest = (beginning: Code) => Code;

export function waited(call: Code, { yields }: CallRewriting): Code {
  const wait = yields ? `yield ${RESULT}` : `await ${RESULT}.ended`;
  return [`(${RUNTIME}.mustWait(${RESULT}=`, call, `)?(${wait},${RESULT}.take()):${RESULT})`];
}

export function waitedConstruction(construction: Code, rewriting: CallRewriting): Code {
  return waited([`${RUNTIME}.constructed(`, construction, ')'], rewriting);
}

/**
 * Rewrites a chain such as `a?.b().c()`. Each `?.` becomes a condition around the rest of the chain, because the parentheses of an
 * inserted wait would end the chain early.
 */
export function rewriteChain(node: AnyNode, rewriting: CallRewriting, rest: Rest = (whole) => whole): Code {
  if (node.type === 'MemberExpression') return withObject(node, rewriting, (object) => rest([object, accessOf(node, rewriting)]));
  if (node.type !== 'CallExpression') return rest(rewriting.rewrite(node));
  const { callee } = node;
  const { open, list } = argumentsOf(node, rewriting);
  if (callee.type === 'Super') return rest(waitedConstruction([callee, open, list], rewriting));
  if (callee.type !== 'MemberExpression')
    return rewriteChain(callee, rewriting, (called) =>
      unlessMissing(node, called, rewriting, (present) => rest(waited([present, open, list], rewriting))),
    );
  return withObject(callee, rewriting, (object) => {
    const access = accessOf(callee, rewriting);
    const name = propertyName(callee) ?? '';
    const isSuper = callee.object.type === 'Super';
    const receiver =
      WAITING_METHODS.has(name) && !isSuper ? [`${RUNTIME}.withWaitingMethod(`, object, `,${quote(name)})`] : object;
    if (!node.optional) return rest(waited([receiver, access, open, list], rewriting));
    const self = isSuper ? 'this' : rewriting.declare();
    const method = isSuper ? [object, access] : [`(${self}=`, receiver, ')', access];
    return unlessMissing(node, method, rewriting, (present) =>
      rest(waited([present, '.call', open, `${self},`, list], rewriting)),
    );
  });
}

function withObject(member: MemberExpression, rewriting: CallRewriting, rest: Rest): Code {
  return rewriteChain(member.object, rewriting, (object) => unlessMissing(member, object, rewriting, rest));
}

function unlessMissing({ optional }: { readonly optional: boolean }, value: Code, rewriting: CallRewriting, rest: Rest): Code {
  if (!optional) return rest(value);
  const held = rewriting.declare();
  return [`((${held}=`, value, `)===null||${held}===void 0?void 0:`, rest(held), ')'];
}

function accessOf({ object, property, computed, end }: MemberExpression, { source, rewrite }: CallRewriting): Code {
  const breaks = lineBreaksIn(source, object.end, property.start);
  return computed ? [breaks, '[', rewrite(property), lineBreaksIn(source, property.end, end), ']'] : [breaks, '.', property];
}

/** Returns the opening parenthesis of a call, and its arguments with the closing one. */
function argumentsOf(call: CallExpression, { source, copy }: CallRewriting): { readonly open: Code; readonly list: Code } {
  const start = call.arguments[0]?.start ?? call.end - 1;
  return { open: ['(', lineBreaksIn(source, call.callee.end, start)], list: copy(start, call.end, call.arguments) };
}
