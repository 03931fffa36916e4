// Bundles modules into one classic script. This is needed because browsers do not load ES modules for a page that is opened from
// disk.

import { readFileSync } from 'node:fs';
import { stripTypeScriptTypes } from 'node:module';
import { fileURLToPath } from 'node:url';

const IMPORT = /^import \{([^}]*)\} from '(\.[^']+)';$/gm;
const EXPORT = /^export (?:async function|function|const|class) (\w+)/gm;

/**
 * Bundles named imports and exported declarations. Throws an Error that names the module if there
 * is anything else.
 */
export function linkScript(entry: URL): string {
  const names = new Map<string, string>();
  const modules: string[] = [];
  const link = (url: URL): string => {
    const known = names.get(url.href);
    if (known !== undefined) return known;
    const body = javascriptOf(url).replaceAll(
      IMPORT,
      (_, imported: string, path: string) => `const {${imported.replaceAll(/ as /g, ': ')}} = ${link(new URL(path, url))};`,
    );
    const exported = [...body.matchAll(EXPORT)].map((match) => match[1] as string);
    const plain = body
      .replaceAll(EXPORT, (declaration) => declaration.slice('export '.length))
      .replaceAll(/^export \{\};$/gm, '');
    const left = /^(?:import|export)\b.*/m.exec(plain)?.[0];
    if (left !== undefined)
      throw new Error(
        `${fileURLToPath(url)} cannot be bundled into the page's script, because this import or export is not supported: '${left}'`,
      );
    const name = `module${names.size}`;
    names.set(url.href, name);
    modules.push(`const ${name} = (() => {\n${tidy(plain)}\nreturn { ${exported.join(', ')} };\n})();`);
    return name;
  };
  link(entry);
  return `(() => {\n'use strict';\n${modules.join('\n')}\n})();`;
}

function javascriptOf(url: URL): string {
  const source = readFileSync(url, 'utf8');
  return url.pathname.endsWith('.ts') ? withoutTypes(source) : source;
}

/**
 * Strips TypeScript types, and suppresses Node's warning that this is experimental. All warnings are suppressed during the call,
 * but it is synchronous, so no other warning can occur meanwhile.
 */
function withoutTypes(source: string): string {
  const emitWarning = process.emitWarning.bind(process);
  process.emitWarning = () => {};
  try {
    return stripTypeScriptTypes(source);
  } finally {
    process.emitWarning = emitWarning;
  }
}

/** Removes empty lines and comments. */
function tidy(source: string): string {
  return source
    .split('\n')
    .map((line) => line.trimEnd())
    .filter((line) => line !== '' && !/^\s*(?:\/\/|\/\*\*|\*)/.test(line))
    .join('\n');
}
