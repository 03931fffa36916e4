// Writes a request as source that reads its possible secrets from the environment, because the source gets committed or shared.

import { isUtf8 } from 'node:buffer';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { hidePathSecrets, shownBody, shownHeader, shownQuery } from '../../../runtime/hidden-values.ts';
import { HIDDEN, hideSecrets } from '../../../runtime/secrets.ts';
import { makeTemporaryFolder } from '../../../runtime/temporary-folder.ts';
import type { HttpWorkload } from '../../scenario/scenario.ts';
import { discardFolderSync } from '../../../runtime/clean-up.ts';
import { type Field, objectOf } from './literals.ts';
import { property, quote } from './scenario-source.ts';

/** A larger value goes into a file, because the operating system limits the size of the environment. */
const MAX_VARIABLE_BYTES = 16_384;
/** Matches a value in JSON, a form or a query that is one short word, such as 'tea'. */
const SHORT_WORD = /(?<=[:=[,] ?"?)[a-z]{1,7}(?="? ?([,}\]&]|$))/g;
/** A body's fields are quoted in the description of its variable up to this length. */
const MAX_QUOTED_BODY_LENGTH = 200;

/** A short word needs no variable, unless it has a secret name. */
function isHarmless(text: string, shown: (text: string) => string): boolean {
  const rest = text.replaceAll(SHORT_WORD, '0');
  return shown(rest) === rest;
}

function describeBody(body: string): string {
  const shown = shownBody(body);
  const hasFields = !shown.startsWith(HIDDEN) && shown.length <= MAX_QUOTED_BODY_LENGTH;
  return `the body of the request${hasFields ? ` (${shown} with your values)` : ''}`;
}

/** Returns the environment that gives these values to a scenario. Bytes go into private files, which last until this process ends. */
export function provideValues(values: RequestVariables['values']): Record<string, string> {
  const files = Object.entries(values).filter(([, value]) => typeof value !== 'string');
  const folder = files.length === 0 ? '' : makeTemporaryFolder('request');
  if (folder !== '') process.once('exit', () => discardFolderSync(folder));
  for (const [name, bytes] of files) writeFileSync(join(folder, name), bytes);
  return Object.fromEntries(
    Object.entries(values).map(([name, value]) => [name, typeof value === 'string' ? value : join(folder, name)]),
  );
}

export class RequestVariables {
  /** Values by variable. For bytes, the variable must have the path of a file with these bytes. */
  readonly values: Record<string, string | Buffer> = {};
  readonly #meanings = new Map<string, string>();

  /** Returns the workload as an expression. @param load the name of its load */
  writeWorkload({ url, body, headers, ...rest }: HttpWorkload, load: string): string {
    const fields = Object.entries(headers ?? {}).map(([name, value]) => `${property(name)}: ${this.#writeHeader(name, value)}`);
    const options = [
      ...Object.entries(rest).map(([name, value]) => `${name}: ${this.#writeOption(name, value)}`),
      `url: ${this.writeUrl(url, load)}`,
      ...(body === undefined ? [] : [`body: ${this.#writeBody(Buffer.from(body as string | Uint8Array))}`]),
      ...(headers === undefined ? [] : [`headers: { ${fields.join(', ')} }`]),
    ];
    return `{ ${options.join(', ')} }`;
  }

  /**
   * Returns the expression for an option of a scenario that sends one HTTP or gRPC request. Undefined if it holds no secret.
   * @param path such as 'loads.requests.workload.url'
   */
  writeRequestOption(path: string, value: unknown): string | undefined {
    const option = path.replace(/^loads\.\w+\.workload\./, '');
    if (option === 'body') return this.#writeBody(Buffer.from(value as string | Uint8Array));
    if (option === 'request') return this.#writeMessage(JSON.stringify(value));
    if (typeof value !== 'string') return undefined;
    if (option === 'url' || option === 'proxy') return this.writeUrl(value, option);
    if (option.startsWith('system.metrics')) return this.writeUrl(value, 'metrics');
    if (option === 'tls.passphrase') return this.#declare('TLS_PASSPHRASE', value, 'the passphrase of the key');
    const header = /^(?:headers|metadata)\.(.*)$/s.exec(option)?.[1];
    return header === undefined ? undefined : this.#writeHeader(header, value);
  }

  writeHeaders(headers: Readonly<Record<string, string>>): Field[] {
    return Object.entries(headers).map(([name, value]) => [name, this.#writeHeader(name, value)]);
  }

  /** Returns a command as an expression. Its secrets must have been remembered. */
  writeCommand(command: string, variable = 'SETUP_COMMAND'): string {
    const shown = hideSecrets(command);
    return shown === command ? quote(command) : this.#declare(variable, command, `the command ${shown} with your values`);
  }

  /** Returns a phrase for each variable, such as 'URL_QUERY to the query of /items'. */
  listSettings(): string[] {
    return [...this.#meanings].map(([name, meaning]) => `${name} to ${meaning}`);
  }

  /** Returns the statements that the expressions need. They throw an error that names all missing variables. */
  writeDeclarations(): string {
    if (this.#meanings.size === 0) return '';
    const readsFiles = Object.values(this.values).some((value) => typeof value !== 'string');
    return [
      ...(readsFiles ? ["import { readFileSync } from 'node:fs';"] : []),
      '',
      ...[...this.#meanings.keys()].map((name) => `const ${name} = process.env.${name} ?? '';`),
      'const missing = [',
      ...[...this.#meanings].map(([name, meaning]) => `  ${name} === '' && ${quote(`${name} to ${meaning}`)},`),
      '].filter(Boolean);',
      'if (missing.length > 0)',
      "  throw new Error(`values that may be secret were not saved. In the environment, set ${missing.join('; ')}`);",
      '',
    ].join('\n');
  }

  /** Returns a URL or a path as an expression. @param stem begins the names of its variables */
  writeUrl(url: string, stem: string): string {
    // A fragment is never sent.
    const [, scheme = '', login, rest = '', query] = /^(?:(\w+:\/\/)(?:([^/?#]*)@)?)?([^?#]*)(?:\?([^#]*))?/.exec(url) ?? [];
    const shown = hidePathSecrets(scheme + rest);
    const pieces: string[] = [];
    let text = scheme;
    const addVariable = (name: string, value: string, meaning: string): void => {
      if (text !== '') pieces.push(quote(text));
      pieces.push(this.#declare(`${stem}_${name}`, value, meaning));
      text = '';
    };
    if (login !== undefined) {
      addVariable('LOGIN', login, `the NAME:PASSWORD of ${shown}`);
      text = '@';
    }
    if (shown === scheme + rest) text += rest;
    else {
      // One variable takes all tokens, because a webhook's URL may have several in a row.
      const before = shown.slice(scheme.length, shown.indexOf(HIDDEN));
      const after = shown.slice(shown.lastIndexOf(HIDDEN) + HIDDEN.length);
      const hidden = shown.slice(scheme.length + before.length, shown.length - after.length);
      text += before;
      addVariable('TOKEN', rest.slice(before.length, rest.length - after.length), `the part ${hidden} of ${shown}`);
      text = after;
    }
    if (query !== undefined) {
      text += '?';
      if (isHarmless(query, shownQuery)) text += query;
      else addVariable('QUERY', query, `the query of ${shown} (${shownQuery(query)} with your values)`);
    }
    if (text !== '') pieces.push(quote(text));
    return pieces.join(' + ');
  }

  /** Returns any option of an HTTP workload but its URL, headers and body. */
  #writeOption(path: string, value: unknown): string {
    if (typeof value === 'string') return this.writeRequestOption(path, value) ?? quote(value);
    if (path !== 'tls') return JSON.stringify(value);
    return objectOf(Object.entries(value as object).map(([name, each]) => [name, this.#writeOption(`tls.${name}`, each)]));
  }

  #writeMessage(json: string): string | undefined {
    if (isHarmless(json, shownBody)) return undefined;
    return `JSON.parse(${this.#writeContent('REQUEST_BODY', Buffer.from(json), describeBody(json))})`;
  }

  #writeHeader(name: string, value: string): string {
    if (shownHeader(name, value) === value) return quote(value);
    const form = value.startsWith('Basic ') ? " ('Basic', a space, and NAME:PASSWORD in base64)" : '';
    return this.#declare(`HEADER_${name}`, value, `the value of the ${name} header${form}`);
  }

  #writeBody(body: Buffer): string {
    const bytes = body.toString('latin1');
    const delimiter = /^--windtunnel-form-[\w-]+(?=\r\n)/.exec(bytes)?.[0];
    if (delimiter === undefined)
      return isHarmless(body.toString(), shownBody) && isUtf8(body)
        ? quote(body.toString())
        : this.#writeContent('REQUEST_BODY', body, describeBody(body.toString()));
    // Each field of --form gets a variable, because the user has never seen the multipart body.
    const parts = bytes.split(delimiter).slice(1, -1);
    const pieces = parts.flatMap((part) => {
      const end = part.indexOf('\r\n\r\n') + 4;
      const [head, content] = [Buffer.from(part.slice(0, end), 'latin1').toString(), part.slice(end, -2)];
      const name = / name="([^"]*)"/.exec(head)?.[1] ?? '';
      const source =
        /^\w*$/.test(content) && isHarmless(`${name}=${content}`, shownQuery)
          ? quote(content)
          : this.#writeContent(
              `FORM_${name}`,
              Buffer.from(content, 'latin1'),
              `the form field ${name}`,
              head.includes('filename='),
            );
      return [quote(delimiter + head), source, quote('\r\n')];
    });
    const list = `[${[...pieces, quote(`${delimiter}--\r\n`)].join(', ')}]`;
    return isUtf8(body) ? `${list}.join('')` : `Buffer.concat(${list}.map((piece) => Buffer.from(piece)))`;
  }

  #writeContent(name: string, content: Buffer, meaning: string, isFile = false): string {
    if (content.length === 0) return "''";
    if (!isFile && isUtf8(content) && !content.includes(0) && content.length <= MAX_VARIABLE_BYTES)
      return this.#declare(name, content.toString(), meaning);
    const variable = this.#declare(`${name}_FILE`, content, `the path of a file with ${meaning}`);
    return `readFileSync(${variable}${isUtf8(content) ? ", 'utf8'" : ''})`;
  }

  /** Returns the variable's name, which gets a number if another value has taken it. */
  #declare(wanted: string, value: string | Buffer, meaning: string): string {
    const stem = wanted.toUpperCase().replaceAll(/\W/g, '_');
    let name = stem;
    for (let count = 2; !Buffer.from(this.values[name] ?? value).equals(Buffer.from(value)); count++) name = `${stem}_${count}`;
    this.values[name] = value;
    this.#meanings.set(name, meaning);
    return name;
  }
}
