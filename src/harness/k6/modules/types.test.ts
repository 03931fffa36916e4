// Holds the modules against @types/k6. Each declared member must exist, if only to be refused by its name.

import { readdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { PACKAGE_ROOT } from '../../../runtime/package-files.ts';
import { readOptions } from '../options.ts';
import { openServer, runScript } from '../testing/run-script.ts';
import { MISSING_MODULES } from './missing.ts';
import { BUILT_INS } from './registry.ts';

const TYPES = join(PACKAGE_ROOT, 'node_modules/@types');
const MODULES = readdirSync(join(TYPES, 'k6'), { recursive: true, encoding: 'utf8' })
  .filter((path) => path.endsWith('index.d.ts'))
  .map((path) => join('k6', dirname(path)));

/** An expression for a value of each declared type. `m` is its module. websocket.test.ts calls every method of the Socket of k6/ws. */
const INSTANCES: Record<string, Record<string, string>> = {
  'k6/http': { Response: 'm.get(origin)', CookieJar: 'm.cookieJar()', FileData: "m.file('')" },
  'k6/html': { Selection: "m.parseHTML('')" },
  'k6/crypto': { Hasher: "m.createHash('md5')" },
  'k6/execution': { scenario: 'm.scenario', instance: 'm.instance', test: 'm.test', vu: 'm.vu' },
  'k6/net/grpc': { Client: 'm.Client.prototype', Stream: 'm.Stream.prototype' },
  'k6/ws': { Response: "m.connect(origin.replace('http', 'ws'), () => {})" },
  'k6/websockets': { WebSocket: "new m.WebSocket(origin.replace('http', 'ws'))", Blob: 'new m.Blob()' },
};

const declarationsOf = (module: string) => readFileSync(join(TYPES, module, 'index.d.ts'), 'utf8');

function membersOf(module: string, type: string): string[] {
  const [body = ''] = new RegExp(`^export [a-z ]+ ${type}\\b[^]*?^\\}`, 'm').exec(declarationsOf(module)) ?? [];
  const members = body.match(/(?<=^ {4}(readonly )?)\w+(?=\??[(:<])/gm) ?? [];
  expect(members, type).not.toEqual([]);
  return members;
}

test('a module that is not offered has advice', () => {
  const lacking = MODULES.filter((name) => BUILT_INS.find(name) === undefined);
  expect(lacking).toContain('k6/browser');
  expect(lacking.filter((name) => !MISSING_MODULES.some(([pattern]) => pattern.test(name)))).toEqual([]);
});

test.each(MODULES.filter((name) => BUILT_INS.find(name)))('%s has all its members', async (module) => {
  const { origin } = await openServer();
  const exported = declarationsOf(module).match(/(?<=^export (function|const|class) )\w+/gm) ?? [];
  const wanted = [
    ['m', exported] as const,
    ...Object.entries(INSTANCES[module] ?? {}).map(([type, value]) => [value, membersOf(module, type)] as const),
  ];
  const run = await runScript(`import { check } from 'k6'; import * as m from '${module}'; const origin = '${origin}';
    const has = (value, names) => names.forEach((name) => check(value, { ['has ' + name]: name in value }));
    export default function () { ${wanted.map(([value, names]) => `has(${value}, ${JSON.stringify(names)});`).join('')} }`);
  expect([...run.errors, ...run.failedChecks]).toEqual([]);
});

test('every option is known', () => {
  const notes: string[] = [];
  readOptions(Object.fromEntries(membersOf('k6/options', 'Options').map((name) => [name, false])), [], notes);
  expect(notes).toEqual([]);
});
