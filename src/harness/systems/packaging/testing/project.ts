// Projects with installed packages, made of files and links.

import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

export type Tree = Readonly<Record<string, string | Uint8Array | { readonly link: string }>>;

export function writeTree(root: string, tree: Tree): void {
  for (const [name, content] of Object.entries(tree)) {
    const path = join(root, name);
    mkdirSync(dirname(path), { recursive: true });
    if (typeof content === 'string' || content instanceof Uint8Array) writeFileSync(path, content);
    else symlinkSync(join(root, content.link), path);
  }
}

/** A package that exports its name and version, followed by what its dependencies export. */
export function packageIn(folder: string, nameAndVersion: string, needs: readonly string[] = [], more: object = {}): Tree {
  const [name, version] = nameAndVersion.split(' ');
  const dependencies = Object.fromEntries(needs.map((each) => [each, '*']));
  const parts = [`'${nameAndVersion}'`, ...needs.map((each) => `'(' + require('${each}') + ')'`)];
  return {
    [`${folder}/package.json`]: JSON.stringify({ name, version, dependencies, ...more }),
    [`${folder}/index.js`]: `module.exports = ${parts.join(" + ' ' + ")};`,
  };
}

/**
 * A workspace as npm lays it out. `load/seen.ts` exports `seen`, which imports packages in every
 * way, and resolves with SEEN.
 */
export const WORKSPACE: Tree = {
  'package.json': '{ "private": true, "workspaces": ["load", "lib"] }',
  '.env': 'PASSWORD=of-the-project',
  '.npmrc': 'token=of-the-project',
  ...packageIn('node_modules/@shop/client', '@shop/client 1.0.0', ['codec', 'leaf'], { optionalDependencies: { absent: '*' } }),
  'node_modules/@shop/client/.env.local': 'PASSWORD=of-the-project',
  'node_modules/@shop/client/settings': { link: '.env' },
  ...packageIn('node_modules/@shop/client/node_modules/codec', 'codec 1.0.0', ['leaf']),
  ...packageIn('node_modules/codec', 'codec 2.0.0'),
  ...packageIn('node_modules/leaf', 'leaf 1.0.0'),
  ...packageIn('node_modules/late', 'late 1.0.0'),
  ...packageIn('node_modules/renamed', 'leaf 0.1.0'),
  ...packageIn('node_modules/types-only', 'types-only 1.0.0'),
  ...packageIn('node_modules/unused', 'unused 1.0.0'),
  // Windtunnel has another version of it.
  ...packageIn('node_modules/yaml', 'yaml 0.0.1'),
  'node_modules/@shop/lib': { link: 'lib' },
  'lib/package.json': '{ "name": "@shop/lib", "type": "module", "exports": { "import": "./main.ts" }, "files": ["data"] }',
  'lib/.env': 'PASSWORD=of-the-project',
  'lib/notes.txt': 'of-the-project',
  'lib/data/word.txt': 'lib',
  'lib/main.ts': `import { readFileSync } from 'node:fs';
import codec from 'codec';
export const lib: string = readFileSync(import.meta.dirname + '/data/word.txt', 'utf8') + ' (' + codec + ')';`,
  ...packageIn('lib/node_modules/codec', 'codec 3.0.0'),
  'load/package.json': '{ "type": "module", "imports": { "#yaml": "yaml" } }',
  'load/old.cjs': `// require('unused')\nmodule.exports = require('renamed');`,
  'load/steps/pay.ts': `export { default } from 'late';`,
  'load/seen.ts': `import client from '@shop/client';
import { lib } from '@shop/lib';
import { Shape } from 'types-only';
import yaml from '#yaml';
import old from './old.cjs';
export async function seen(step = 'pay', shape?: Shape): Promise<string> {
  const late = [await import('codec'), await import(\`./steps/\${step}.js\`)].map((each) => each.default);
  return [client, lib, yaml, old, ...late].join(', ');
}`,
};

export const SEEN =
  '@shop/client 1.0.0 (codec 1.0.0 (leaf 1.0.0)) (leaf 1.0.0), lib (codec 3.0.0), yaml 0.0.1, leaf 0.1.0, codec 2.0.0, late 1.0.0';
