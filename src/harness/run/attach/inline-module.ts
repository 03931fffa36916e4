// Writes a scenario that stands in a test as a module. The run's threads import that module to get the scenario's functions.

import { attempt } from '../../../runtime/attempt.ts';
import { Script } from 'node:vm';
import { ScenarioError } from '../../options/options.ts';

/** Vite and Jest's Babel rewrite imported names into these forms. */
const IMPORTED_NAME = /__vi(?:te_ssr)?_import_\d+__\.(\w+)|\(0, _\w+\.(\w+)\)/;

/** @throws ScenarioError for a value that no source text can stand for */
export function writeModule(scenario: object): string {
  return `export default ${writeValue(scenario, 'scenario')};\n`;
}

function writeValue(value: unknown, path: string): string {
  if (typeof value === 'function') return writeFunction(value.toString(), path);
  if (typeof value === 'string') return JSON.stringify(value);
  if (typeof value === 'bigint') return `${value}n`;
  if (typeof value === 'number' || typeof value === 'boolean' || value === undefined || value === null) return String(value);
  if (Array.isArray(value)) return `[${value.map((each, at) => writeValue(each, `${path}[${at}]`)).join(', ')}]`;
  if (ArrayBuffer.isView(value)) {
    const bytes = Buffer.from(value.buffer, value.byteOffset, value.byteLength);
    return `Buffer.from('${bytes.toString('base64')}', 'base64')`;
  }
  // Test runners may make their values in another realm, where `instanceof` fails.
  const tag = Object.prototype.toString.call(value);
  if (tag === '[object RegExp]') return (value as RegExp).toString();
  if (tag === '[object Date]') return `new Date(${(value as Date).getTime()})`;
  if (tag !== '[object Object]') throw refusal(`${path} is neither plain data nor a function`);
  const entries = Object.entries(value).map(([key, each]) => `[${JSON.stringify(key)}]: ${writeValue(each, `${path}.${key}`)}`);
  return `{\n${entries.join(',\n')}\n}`;
}

function writeFunction(source: string, path: string): string {
  const imported = IMPORTED_NAME.exec(source);
  if (imported !== null)
    throw refusal(`${path} uses the import '${imported[1] ?? imported[2]}', which the run's threads do not have`);
  // The source of a method, such as `check(reply) { ... }`, is valid only inside an object.
  const forms = [`(${source}\n)`, `Object.values({ ${source}\n})[0]`];
  const valid = forms.find((form) => attempt(() => new Script(form)) !== undefined);
  if (valid === undefined) throw refusal(`${path} is a function without source text, such as a bound one`);
  return valid;
}

function refusal(problem: string): ScenarioError {
  return new ScenarioError([
    `${problem}. Write it so that it stands alone, or save the scenario as a file and give run() its path`,
  ]);
}
