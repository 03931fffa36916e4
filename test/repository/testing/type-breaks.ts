// Finds the places where today's types break a program that was written against a release.
//
// Users write values of an exported type by hand, and they read such values. So the released type
// must be assignable to today's, and today's to the released one. The compiler's verdict on whole
// types would reject every class with private members and every new kind of fault, and would miss a
// removed optional member. So our own types are taken apart, and the compiler judges their parts.

import {
  type Checker,
  type Project,
  type Signature,
  SignatureKind,
  type Symbol as Named,
  SymbolFlags,
  type Type,
  TypeFlags,
} from 'typescript/sync';
import { known } from '../../../src/runtime/assert.ts';
import type { EntryPoints } from './declarations.ts';

/** 'written': a value of the released type goes to today's. 'read': one of today's goes to the released type. */
const DIRECTIONS = ['written', 'read'] as const;
type Direction = (typeof DIRECTIONS)[number];

/** Properties that tell the variants of a union apart. */
const TAGS = ['kind', 'executor', 'type', 'event', 'state', 'outcome'];

/**
 * Returns lines such as '/raft RaftStatus: written without a required member'. In their paths, `(1)`
 * is the first parameter, `()` the result, `<1>` the first type argument and `[http]` a variant.
 */
export function findTypeBreaks({ checker, program }: Project, released: EntryPoints, today: EntryPoints): string[] {
  const exportsOf = (path: string | undefined): Map<string, Named> => {
    const file = path === undefined ? undefined : program.getSourceFile(path);
    const module = file && checker.getSymbolAtLocation(file);
    const resolve = (each: Named): Named => (each.flags & SymbolFlags.Alias ? checker.getAliasedSymbol(each) : each);
    return new Map((module ? checker.getExportsOfModule(module) : []).map((each) => [each.name, resolve(each)]));
  };
  const pairs = Object.entries(released).flatMap(([subpath, path]) => {
    const [before, after] = [exportsOf(path), exportsOf(today[subpath])];
    if (before.size === 0) throw new Error(`the compiler finds no export in ${path}`);
    return [...before].map(([name, old]) => ({ path: `${subpath} ${name}`, old, now: after.get(name) }));
  });
  const comparer = new TypeComparer(withCache(checker), new Set(pairs.map(({ old, now }) => `${old.id} ${now?.id}`)));
  const breaks = pairs.flatMap(({ path, old, now }) =>
    (now === undefined ? [': removed'] : comparer.compareExports(old, now)).map(prefix(path)),
  );
  return [...new Set(breaks)];
}

const responses = new WeakMap<Checker, Map<string, unknown>>();

/** Caches the checker's methods. Each call is a request to the compiler's process, and most calls are repeated many times. */
function withCache(checker: Checker): Checker {
  const cache = responses.get(checker) ?? new Map<string, unknown>();
  responses.set(checker, cache);
  const call = (method: string, ...args: readonly (Type | Named | Signature | string | number)[]): unknown => {
    const key = [method, ...args.map((arg) => (typeof arg === 'object' ? arg.id : arg))].join();
    if (!cache.has(key)) cache.set(key, Reflect.apply(Reflect.get(checker, method), checker, args));
    return cache.get(key);
  };
  return new Proxy(checker, { get: (_, method: string) => call.bind(undefined, method) });
}

function prefix(path: string): (problem: string) => string {
  return (problem) => path + problem;
}

function opposite(direction: Direction): Direction {
  return direction === 'read' ? 'written' : 'read';
}

/** The methods of this comparison take the released type first, and return problems with paths from that type. */
class TypeComparer {
  readonly #checker: Checker;
  /** Pairs of exported symbols. Their problems are reported once, under their own names. */
  readonly #exported: ReadonlySet<string>;
  readonly #compared = new Map<string, string[]>();
  readonly #tags = new Map<Type, string>();

  constructor(checker: Checker, exported: ReadonlySet<string>) {
    this.#checker = checker;
    this.#exported = exported;
  }

  compareExports(old: Named, now: Named): string[] {
    const problems: string[] = [];
    if (old.flags & SymbolFlags.Type) {
      const [before, after] = [this.#checker.getDeclaredTypeOfSymbol(old), this.#checker.getDeclaredTypeOfSymbol(now)];
      problems.push(...DIRECTIONS.flatMap((each) => this.#compareParts(before, after, each)));
    }
    if (old.flags & SymbolFlags.Value) problems.push(...this.#compareParts(this.#typeOf(old), this.#typeOf(now), 'read'));
    return problems;
  }

  #typeOf(symbol: Named): Type {
    return known(this.#checker.getTypeOfSymbol(symbol), `${symbol.name} has a type`);
  }

  #compare(old: Type, now: Type, direction: Direction): string[] {
    if (old.isErrorType()) return [': its declaration does not compile'];
    if (old === now) return [];
    const key = `${old.id} ${now.id} ${direction}`;
    let problems = this.#compared.get(key);
    if (problems !== undefined) return problems;
    // A type that contains itself ends here.
    this.#compared.set(key, []);
    const [before, after] = [old, now].map((each) => each.getAliasSymbol() ?? each.getSymbol());
    const isAlias = old.getAliasSymbol() !== undefined;
    const isExported = this.#exported.has(`${before?.id} ${after?.id}`);
    const isOfOneLibrary = before === after && this.#argumentsOf(old).length > 0;
    if (!isAlias && (isExported || isOfOneLibrary)) problems = this.#compareArguments(old, now, direction);
    // An alias may use an argument in either direction, so only its parts tell whether a difference matters.
    else if (isExported && DIRECTIONS.every((each) => this.#compareArguments(old, now, each).length === 0)) problems = [];
    else problems = this.#compareParts(old, now, direction);
    this.#compared.set(key, problems);
    return problems;
  }

  #argumentsOf(type: Type): readonly Type[] {
    if (type.getAliasSymbol() !== undefined) return type.getAliasTypeArguments();
    return type.isTypeReference() ? this.#checker.getTypeArguments(type) : [];
  }

  #compareArguments(old: Type, now: Type, direction: Direction): string[] {
    const after = this.#argumentsOf(now);
    return this.#argumentsOf(old).flatMap((each, at) =>
      this.#compare(each, after[at] ?? each, direction).map(prefix(`<${at + 1}>`)),
    );
  }

  #compareParts(old: Type, now: Type, direction: Direction): string[] {
    const constraint = direction === 'read' && isGeneric(now) ? this.#checker.getBaseConstraintOfType(now) : undefined;
    if (constraint !== undefined && !isGeneric(old)) return this.#compare(old, constraint, direction);
    if ((old.flags | now.flags) & TypeFlags.Any || isGeneric(old) || isGeneric(now)) return [];
    if (old.isUnionType() || now.isUnionType()) return this.#compareVariants(old, now, direction);
    const [shape, shapeNow] = [this.#shapeOf(old), this.#shapeOf(now)];
    if (shape === 'object' && shapeNow === 'object') return this.#compareObjects(old, now, direction);
    if (shape === 'function' && shapeNow === 'function') return this.#compareObjects(old, now, direction);
    if (shape === 'array' && shapeNow === 'array') {
      const [source, target] = direction === 'read' ? [now, old] : [old, now];
      const isMutable = (type: Type): boolean => this.#checker.getPropertyOfType(type, 'push') !== undefined;
      if (isMutable(source) || !isMutable(target))
        return this.#compare(this.#elementOf(old), this.#elementOf(now), direction).map(prefix('[]'));
    }
    return this.#isAssignable(old, now, direction) ? [] : [`: ${direction} with another type`];
  }

  #elementOf(array: Type): Type {
    return known(this.#checker.getIndexInfosOfType(array)[0], 'an array has elements').valueType;
  }

  #isAssignable(old: Type, now: Type, direction: Direction): boolean {
    return direction === 'read' ? this.#checker.isTypeAssignableTo(now, old) : this.#checker.isTypeAssignableTo(old, now);
  }

  /** 'object', 'function' and 'array' are taken apart. Other types of libraries are known by their names. */
  #shapeOf(type: Type): string {
    if (type.isIntersectionType()) return type.getTypes().every((each) => each.isObjectType()) ? 'object' : 'primitive';
    if (!type.isObjectType()) return 'primitive';
    if (this.#checker.isArrayType(type)) return 'array';
    if (this.#checker.isTupleType(type)) return 'tuple';
    const symbol = type.getSymbol();
    if (symbol !== undefined && symbol.flags & (SymbolFlags.Class | SymbolFlags.Interface) && isOfLibrary(symbol))
      return symbol.name;
    return this.#checker.getSignaturesOfType(type, SignatureKind.Call).length > 0 ? 'function' : 'object';
  }

  /** Such as 'http' for a workload. A variant without a tag has its shape instead. */
  #tagOf(variant: Type): string {
    let tag = this.#tags.get(variant);
    if (tag !== undefined) return tag;
    tag = this.#shapeOf(variant);
    if (tag === 'object') {
      const tags = TAGS.flatMap((name) => this.#checker.getPropertyOfType(variant, name) ?? []).map((each) => this.#typeOf(each));
      tag = tags.find((each) => each.isStringLiteralType())?.value ?? tag;
    }
    this.#tags.set(variant, tag);
    return tag;
  }

  /** Each variant of the source needs one of the target. Today's type may have new literals and new tagged variants. */
  #compareVariants(old: Type, now: Type, direction: Direction): string[] {
    const variantsOf = (type: Type): readonly Type[] => (type.isUnionType() ? type.getTypes() : [type]);
    const isRead = direction === 'read';
    const [sources, targets] = isRead ? [variantsOf(now), variantsOf(old)] : [variantsOf(old), variantsOf(now)];
    const isTagged = (type: Type): boolean => this.#tagOf(type) !== this.#shapeOf(type);
    return sources.flatMap((source) => {
      const tag = this.#tagOf(source);
      if (isGeneric(source) || targets.includes(source)) return [];
      if (isRead && source.isStringLiteralType() && targets.some((each) => each.isStringLiteralType())) return [];
      const alike = targets.filter((each) => this.#tagOf(each) === tag);
      if (isRead && alike.length === 0 && isTagged(source) && targets.some(isTagged)) return [];
      const tried = alike.map((each) =>
        isRead ? this.#compare(each, source, direction) : this.#compare(source, each, direction),
      );
      const [nearest] = tried.sort((a, b) => a.length - b.length);
      if (nearest !== undefined && tag !== 'primitive') return nearest.map(prefix(isTagged(source) ? `[${tag}]` : ''));
      const fits = (target: Type): boolean => {
        const limit = isGeneric(target) ? this.#checker.getBaseConstraintOfType(target) : target;
        return limit === undefined || this.#checker.isTypeAssignableTo(source, limit);
      };
      return targets.some(fits) ? [] : [`: ${direction} with another type`];
    });
  }

  #compareObjects(old: Type, now: Type, direction: Direction): string[] {
    const [before, after] = [this.#checker.getPropertiesOfType(old), this.#checker.getPropertiesOfType(now)];
    // Errors, and instances of a class with private members, come from today's constructors.
    if (direction === 'written' && before.some((member) => isPrivate(member) || (member.name === 'stack' && isOfLibrary(member))))
      return [];
    const problems = before.flatMap((member) => {
      if (isPrivate(member) || member.name === 'prototype') return [];
      const current = after.find(({ name }) => name === member.name);
      if (current === undefined) return [`.${member.name}: removed`];
      if (isOfLibrary(member) && isOfLibrary(current)) return [];
      const [type, typeNow] = [this.#typeOf(member), this.#typeOf(current)];
      // The type of an optional member includes undefined, so a member that became optional or required differs here.
      return this.#compare(type, typeNow, direction).map(prefix(`.${member.name}`));
    });
    const isNewlyRequired = (member: Named): boolean =>
      !isOptional(member) && !before.some((each) => each.name === member.name && !isOptional(each));
    if (direction === 'written' && after.some(isNewlyRequired)) problems.push(': written without a required member');
    const [index, indexNow] = [old, now].map((each) => this.#checker.getIndexInfosOfType(each)[0]?.valueType);
    if (index !== undefined)
      problems.push(...(indexNow === undefined ? [': removed'] : this.#compare(index, indexNow, direction)).map(prefix('.*')));
    for (const kind of [SignatureKind.Call, SignatureKind.Construct]) {
      const overloads = this.#checker.getSignaturesOfType(now, kind);
      for (const signature of this.#checker.getSignaturesOfType(old, kind)) {
        const [nearest] = overloads
          .map((each) => this.#compareSignatures(signature, each, direction))
          .sort((a, b) => a.length - b.length);
        problems.push(...(nearest ?? ['(): removed']));
      }
    }
    return problems;
  }

  #compareSignatures(old: Signature, now: Signature, direction: Direction): string[] {
    const parametersOf = (signature: Signature): Type[] =>
      signature.parameters.map((_, at) => known(this.#checker.getParameterType(signature, at), 'a parameter has a type'));
    const before = parametersOf(old);
    const problems = parametersOf(now).flatMap((type, at) => {
      const released = before[at];
      if (released !== undefined) return this.#compare(released, type, opposite(direction)).map(prefix(`(${at + 1})`));
      const mayBeLeftOut =
        this.#checker.isTypeAssignableTo(this.#checker.getUndefinedType(), type) ||
        (now.hasRestParameter && at === now.parameters.length - 1);
      return direction === 'written' || mayBeLeftOut ? [] : [`(${at + 1}): newly required`];
    });
    if (before.length > now.parameters.length && !now.hasRestParameter) problems.push(`(${before.length}): removed`);
    const [result, resultNow] = [old, now].map((each) =>
      known(this.#checker.getReturnTypeOfSignature(each), 'a function has a result'),
    ) as [Type, Type];
    // A caller ignores a result that was void, and a function that is passed in may return anything for it.
    if ((direction === 'read' ? result : resultNow).flags & TypeFlags.Void) return problems;
    return [...problems, ...this.#compare(result, resultNow, direction).map(prefix('()'))];
  }
}

/** Type parameters, and what is computed from them, belong to one declaration and equal nothing in the other. */
function isGeneric(type: Type): boolean {
  if (type.isIntersectionType()) return type.getTypes().some(isGeneric);
  return (type.flags & (TypeFlags.TypeParameter | TypeFlags.Conditional | TypeFlags.IndexedAccess | TypeFlags.Index)) !== 0;
}

function isOfLibrary({ declarations }: Named): boolean {
  return declarations.some(({ path }) => path.includes('/node_modules/'));
}

/** Members such as `#state`, and members whose keys are symbols. */
function isPrivate({ name }: Named): boolean {
  return name.includes('#') || name.includes('@');
}

function isOptional({ flags }: Named): boolean {
  return (flags & SymbolFlags.Optional) !== 0;
}
