// The modules that a script can import without a file: those of k6, and local equivalents of the usual imports by URL.

import { known } from '../../../runtime/assert.ts';
import { didYouMean } from '../../../runtime/did-you-mean.ts';
import { shownUrl } from '../../../runtime/hidden-values.ts';
import { chai } from '../libraries/chai.ts';
import { formData } from '../libraries/form-data.ts';
import { htmlReporter } from '../libraries/html-report.ts';
import { httpx } from '../libraries/httpx.ts';
import { papaparse } from '../libraries/papaparse.ts';
import { summary } from '../libraries/summary.ts';
import { utils } from '../libraries/k6-utilities.ts';
import type { BuiltIns } from '../loading/files.ts';
import type { Exports } from '../loading/instances.ts';
import type { ScriptUser } from '../user.ts';
import { core } from './core.ts';
import { crypto } from './crypto.ts';
import { data } from './data.ts';
import { encoding } from './encoding.ts';
import { execution } from './execution.ts';
import { html } from './html/selection.ts';
import { http } from './http/http.ts';
import { metrics } from './metrics.ts';
import { MISSING_MODULES } from './missing.ts';

/** Makes the exports of a module for one user. */
type BuiltIn = (user: ScriptUser, specifier: string) => Exports;

/** The modules whose clients take long to load. */
const PROTOCOLS: ReadonlyMap<string, () => Promise<BuiltIn>> = new Map<string, () => Promise<BuiltIn>>([
  ['k6/ws', async () => (await import('./websocket/ws.ts')).ws],
  ['k6/websockets', async () => (await import('./websocket/websockets.ts')).websockets],
  ['k6/net/grpc', async () => (await import('./grpc/grpc.ts')).grpc],
]);
const loadedProtocols = new Map<string, BuiltIn>();

const EARLIER_NAMES: ReadonlyMap<string, string> = new Map([
  ['k6/experimental/websockets', 'k6/websockets'],
  ['k6/experimental/grpc', 'k6/net/grpc'],
  ['k6/experimental/timers', 'k6/timers'],
]);

/** Loads the modules of PROTOCOLS that a script may import. Call it before the script runs. */
export async function loadProtocols(mayImport: (specifier: string) => boolean): Promise<void> {
  for (const specifier of [...PROTOCOLS.keys(), ...EARLIER_NAMES.keys()].filter(mayImport)) {
    const load = PROTOCOLS.get(EARLIER_NAMES.get(specifier) ?? specifier);
    if (load !== undefined) loadedProtocols.set(specifier, await load());
  }
}

const protocol: BuiltIn = (user, specifier) => known(loadedProtocols.get(specifier), `${specifier} was loaded`)(user, specifier);

const MODULES: ReadonlyMap<string, BuiltIn> = new Map<string, BuiltIn>([
  ['k6', core],
  ['k6/http', http],
  ['k6/metrics', metrics],
  ['k6/data', data],
  ['k6/encoding', encoding],
  ['k6/execution', execution],
  ['k6/crypto', crypto],
  ['k6/html', html],
  ['k6/timers', (user) => ({ ...user.timers.functions })],
  ...[...PROTOCOLS.keys()].map((name) => [name, protocol] as const),
  // This module has only types.
  ['k6/options', () => ({})],
]);

const jslib = (name: string): RegExp => new RegExp(`^https://jslib\\.k6\\.io/${name}/[^/]+/(index|${name})(\\.min)?\\.js$`);

const LIBRARIES: readonly (readonly [RegExp, BuiltIn])[] = [
  [jslib('k6-utils'), utils],
  [jslib('k6-summary'), summary],
  [jslib('url'), () => ({ URL, URLSearchParams })],
  [jslib('papaparse'), papaparse],
  [jslib('formdata'), formData],
  [jslib('k6chaijs'), chai],
  [jslib('httpx'), httpx],
  [/^https:\/\/raw\.githubusercontent\.com\/benc-uk\/k6-reporter\/.+\/dist\/bundle\.js$/, htmlReporter],
];

export const BUILT_INS: BuiltIns<ScriptUser> = { find, whyMissing };

function find(specifier: string): BuiltIn | undefined {
  return MODULES.get(EARLIER_NAMES.get(specifier) ?? specifier) ?? LIBRARIES.find(([pattern]) => pattern.test(specifier))?.[1];
}

function whyMissing(specifier: string): string {
  if (/^(\.{0,2}\/|file:)/.test(specifier))
    return `there is no file '${specifier}'; correct the path of the import, which is relative to the importing file`;
  const [, advice] = MISSING_MODULES.find(([pattern]) => pattern.test(specifier)) ?? [];
  const problem = `the module '${/^https?:/.test(specifier) ? shownUrl(specifier) : specifier}' is not available`;
  if (advice !== undefined) return `${problem}; ${advice}`;
  const isOfK6 = specifier.startsWith('k6/');
  const others = isOfK6
    ? `there are ${[...MODULES.keys()].join(', ')}`
    : 'as in k6, npm packages cannot be imported by name: bundle the package, and import that file by its path';
  return problem + (didYouMean(specifier, [...MODULES.keys()]) || `; ${others}`);
}
