// Writes a scenario as the commented source of a module.

import { isAbsolute } from 'node:path';
import type { External, Scenario } from '../../scenario/scenario.ts';
import { pathFromModule } from '../../../runtime/real-path.ts';

const LINE = 100;

/** Matches options whose value is a path. These are written relative to the module, so that it runs from any folder. */
const NAMES_A_FILE = /\.workload\.(proto|importPaths\[\d+\]|socketPath|tls\.(ca|cert|key|pfx))$/;

/** A scenario that can be written as text. */
export interface PlainScenario extends Scenario {
  readonly system: External;
}

export interface SourceOptions {
  readonly file: string;
  /** Module that exports `defineScenario` and `external`. */
  readonly module: string;
  /** Comment lines at the top, without '//'. */
  readonly heading: readonly string[];
  /**
   * Comment lines above options, by path: 'loads.requests.rate'. A trailing dot ('loads.requests.')
   * puts them at the end of the object.
   */
  readonly comments: Readonly<Record<string, readonly string[]>>;
  readonly variables: SourceVariables;
}

/** Keeps secrets out of the source. */
export interface SourceVariables {
  /** Returns the expression for the option at `path`, or undefined if its value can be written as it is. */
  writeRequestOption(path: string, value: unknown): string | undefined;
  /** Returns the statements that the expressions need. */
  writeDeclarations(): string;
}

/** Returns the source of a module that defines this scenario. Values must be plain data, or a body's bytes. */
export function scenarioSource(scenario: PlainScenario, { file, module, heading, comments, variables }: SourceOptions): string {
  const commentsAt = (path: string, indent: string) => (comments[path] ?? []).map((line) => `${indent}// ${line}\n`).join('');

  const literal = (value: unknown, path: string, indent: string): string => {
    const expression = variables.writeRequestOption(path, value);
    if (expression !== undefined) return expression;
    if (typeof value === 'string') return NAMES_A_FILE.test(path) ? besideModule(value, file) : quote(value);
    if (typeof value !== 'object' || value === null) return JSON.stringify(value);
    if (value === scenario.system) {
      const { kind, ...system } = scenario.system;
      return `${kind}(${Object.keys(system).length === 0 ? '' : literal(system, path, indent)})`;
    }
    const inner = `${indent}  `;
    const entries = Array.isArray(value)
      ? value.map((each, at) => ({ at: `${path}[${at}]`, name: '', each: each as unknown }))
      : Object.entries(value).flatMap(([key, each]) =>
          each === undefined
            ? []
            : [{ at: path === '' ? key : `${path}.${key}`, name: `${property(key)}: `, each: each as unknown }],
        );
    const [open, close, gap] = Array.isArray(value) ? ['[', ']', ''] : ['{', '}', ' '];
    if (entries.length === 0) return `${open}${close}`;
    const items = entries.map(({ at, name, each }) => ({
      comment: commentsAt(at, inner),
      text: name + literal(each, at, inner),
    }));
    const line = `${open}${gap}${items.map(({ text }) => text).join(', ')}${gap}${close}`;
    const fits = indent.length + line.length <= LINE - 20 && !line.includes('\n');
    const end = commentsAt(`${path}.`, inner);
    if (path !== '' && fits && items.every(({ comment }) => comment === '') && end === '') return line;
    return `${open}\n${items.map(({ comment, text }) => `${comment}${inner}${text},\n`).join('')}${end}${indent}${close}`;
  };

  const options = literal(scenario, '', '');
  return [
    ...heading.map((line) => `// ${line}`.trimEnd()),
    '',
    `import { defineScenario, external } from ${quote(module)};`,
    variables.writeDeclarations(),
    `export default defineScenario(${options});`,
    '',
  ].join('\n');
}

/**
 * Returns source code that computes `path` from the folder of the generated module `file`, so that the module runs from any
 * folder. A relative `path` is taken from the current folder.
 */
function besideModule(path: string, file: string): string {
  if (isAbsolute(path)) return quote(path);
  const fromModule = pathFromModule(file, path).replaceAll('\\', '/');
  return `\`\${import.meta.dirname}/${fromModule.replaceAll(/[`$]/g, '\\$&')}\``;
}

export function property(key: string): string {
  return /^[A-Za-z_$][\w$]*$/.test(key) && key !== '__proto__' ? key : key === '__proto__' ? "['__proto__']" : quote(key);
}

/** Returns a string literal for `text`, preferring the kind of quotes that needs no escapes. */
export function quote(text: string): string {
  if (text.includes("'") && !/["\\]|[^\x20-\uffff]/.test(text)) return `"${text}"`;
  const escaped = JSON.stringify(text).slice(1, -1).replaceAll('\\"', '"').replaceAll("'", "\\'");
  return `'${escaped}'`;
}
