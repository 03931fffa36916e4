// Asks the compiler what an editor shows of the public types: their fields, types and comments.

import { join, resolve } from 'node:path';
import { API, type Checker, type Project, SignatureKind, SymbolFlags, TypeFlags } from 'typescript/sync';
import type { Signature, Symbol as Declared, Type } from 'typescript/sync';
import { known } from '../../../../src/runtime/assert.ts';

export const ROOT = resolve(import.meta.dirname, '../../../..');

export interface Field {
  readonly name: string;
  /** The alternatives of its type, without undefined. */
  readonly types: readonly Type[];
  readonly isOptional: boolean;
  readonly comment: string;
}

/** TypeFormatFlags.NoTruncation and UseSingleQuotesForStringLiteralType, which the API does not export. */
const IN_FULL = 1 | (1 << 28);

export class Declarations {
  readonly #api = new API({ cwd: ROOT });
  readonly #project: Project;
  readonly checker: Checker;

  constructor() {
    const config = join(import.meta.dirname, 'tsconfig.api.json');
    this.#project = known(this.#api.createSnapshot({ openProjects: [config] }).getProject(config), `${config} is a project`);
    this.checker = remembering(this.#project.checker);
  }

  close(): void {
    this.#api.close();
  }

  /** @param file relative to the repository */
  exportsOf(file: string): Map<string, Declared> {
    const source = known(this.#project.program.getSourceFile(join(ROOT, file)), `${file} is in the project`);
    const all = this.checker.getExportsOfModule(known(this.checker.getSymbolAtLocation(source), `${file} is a module`));
    return new Map(all.map((each) => [each.name, each.flags & SymbolFlags.Alias ? this.checker.getAliasedSymbol(each) : each]));
  }

  /** The alternatives of an exported type, or of the type of an exported value. */
  exported(file: string, name: string): Type[] {
    const symbol = known(this.exportsOf(file).get(name), `${file} exports ${name}`);
    return this.alternatives(
      symbol.flags & SymbolFlags.Type ? this.checker.getDeclaredTypeOfSymbol(symbol) : this.typeOf(symbol),
    );
  }

  typeOf(symbol: Declared): Type {
    return known(this.checker.getTypeOfSymbol(symbol), `${symbol.name} has a type`);
  }

  alternatives(type: Type | undefined): Type[] {
    if (type === undefined || type.flags & (TypeFlags.Undefined | TypeFlags.Never)) return [];
    return type.isUnionType() ? type.getTypes().flatMap((each) => this.alternatives(each)) : [type];
  }

  /** The fields of all alternatives. A field that some alternative lacks is optional. */
  fieldsOf(types: readonly Type[]): Field[] {
    const all = types.flatMap((type) => this.checker.getPropertiesOfType(type));
    return [...Map.groupBy(all, ({ name }) => name)].map(([name, symbols]) => ({
      name,
      types: [...new Set(symbols.flatMap((symbol) => this.alternatives(this.typeOf(symbol))))],
      isOptional: symbols.length < types.length || symbols.some(({ flags }) => flags & SymbolFlags.Optional),
      comment: symbols.map((symbol) => this.commentOf(symbol)).find((comment) => comment !== '') ?? '',
    }));
  }

  /** The alternatives whose field `option` is the text `kind`. */
  variant(types: readonly Type[], option: string, kind: string): Type[] {
    return types.filter((type) => {
      const field = this.checker.getPropertyOfType(type, option);
      const value = field && this.typeOf(field);
      return value?.isStringLiteralType() === true && value.value === kind;
    });
  }

  commentOf(symbol: Declared | undefined): string {
    return symbol === undefined ? '' : this.checker.getDocumentationCommentOfSymbol(symbol).trim();
  }

  tagsOf(symbol: Declared, tag: string): string[] {
    return this.checker.getJsDocTagsOfSymbol(symbol).flatMap(({ name, text = '' }) => (name === tag ? [text] : []));
  }

  /** The last overload is the most general. */
  signatureOf(type: Type): Signature | undefined {
    return this.checker.getSignaturesOfType(type, SignatureKind.Call).at(-1);
  }

  /** The types of the parameters, as the function's body sees them. */
  parametersOf(signature: Signature): Type[] {
    const types = signature.getParameters().flatMap((each) => this.typeOf(each) ?? []);
    return types.map((type) => (type.isIndexedAccessType() ? (this.checker.getBaseConstraintOfType(type) ?? type) : type));
  }

  /** The type of a list's elements. */
  elementOf(type: Type): Type | undefined {
    return type.isTypeReference() && this.checker.isArrayType(type) ? this.checker.getTypeArguments(type)[0] : undefined;
  }

  /** The type of a record's values. */
  valueOf(type: Type): Type | undefined {
    const isRecord = type.isObjectType() && this.checker.getPropertiesOfType(type).length === 0;
    return isRecord ? this.checker.getIndexInfosOfType(type)[0]?.valueType : undefined;
  }

  /** Whether the type is an object whose fields this repository declares. */
  hasOwnFields(type: Type): boolean {
    if (!(type.flags & (TypeFlags.Object | TypeFlags.Intersection)) || this.signatureOf(type) !== undefined) return false;
    const paths = this.checker.getPropertiesOfType(type).flatMap(({ declarations }) => declarations.map(({ path }) => path));
    return paths.length > 0 && paths.every((path) => path.toLowerCase().startsWith(join(ROOT, 'src').toLowerCase()));
  }

  /** The name of an interface of this repository. */
  interfaceOf(type: Type): string | undefined {
    const symbol = type.getSymbol();
    return symbol !== undefined && symbol.flags & SymbolFlags.Interface && this.hasOwnFields(type) ? symbol.name : undefined;
  }

  printType(type: Type): string {
    return this.checker
      .typeToString(type, undefined, IN_FULL)
      .replaceAll('readonly ', '')
      .replaceAll(/ \| undefined(?=\))|<ArrayBufferLike>|;(?= \})/g, '');
  }
}

/** Caches the checker's results, because each call is a round trip to the compiler's process and most are repeated. */
function remembering(checker: Checker): Checker {
  const answers = new Map<string, unknown>();
  return new Proxy(checker, {
    get:
      (target, method: string) =>
      (...all: unknown[]): unknown => {
        const ask = (): unknown => (Reflect.get(target, method) as (...args: unknown[]) => unknown).apply(target, all);
        const ids = all.map((each) =>
          typeof each === 'object' ? (each as { readonly id?: number }).id : JSON.stringify(each ?? null),
        );
        if (ids.includes(undefined)) return ask();
        const key = `${method} ${ids.join(' ')}`;
        if (!answers.has(key)) answers.set(key, ask());
        return answers.get(key);
      },
  });
}
