// Recognises what a positional argument names.

import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { isK6Script } from '../../harness/scenario/k6/recognise.ts';
import { attempt } from '../../runtime/attempt.ts';
import { packageFolder } from '../../runtime/package-files.ts';
import { readSavedTextSync } from '../../runtime/saved-text.ts';
import { hasComposeFile, isFolder } from './compose-files.ts';

export type ArgumentKind = 'compose' | 'running' | 'script' | 'openapi' | 'har' | 'scenario';

/** Matches the version field at the top level of YAML, or anywhere in JSON. A compose file may have a service called swagger. */
const OPENAPI_VERSION = /(^'?(openapi|swagger)'?|"(openapi|swagger)")\s*: *['"]?[23]\b/m;
const USUAL_DOCUMENT_PATH = /^[^?#]*\/((openapi|swagger)[\w.-]*\.(json|ya?ml)|api-docs)([?#]|$)/i;

/** @param hasLoadFlag whether a flag names the load. Any folder is then a compose project, and any URL is the system. */
export function classifyArgument(arg: string, hasLoadFlag: boolean): ArgumentKind {
  if (/^https?:\/\//i.test(arg)) return !hasLoadFlag && USUAL_DOCUMENT_PATH.test(arg) ? 'openapi' : 'running';
  if (/^([\w.-]+|\[[\da-f:]+\]):\d+(\/|$)/i.test(arg) && !existsSync(arg)) return 'running';
  if (isFolder(arg)) return hasLoadFlag || (hasComposeFile(arg) && !isShippedScenario(arg)) ? 'compose' : 'scenario';
  if (/\.har$/i.test(arg)) return 'har';
  if (/\.(ya?ml|json)$/i.test(arg))
    return OPENAPI_VERSION.test(attempt(() => readSavedTextSync(arg)) ?? '') ? 'openapi' : 'compose';
  return existsSync(arg) && isK6Script(arg) ? 'script' : 'scenario';
}

function isShippedScenario(name: string): boolean {
  return !name.includes('/') && ['ts', 'js'].some((ending) => existsSync(join(packageFolder('scenarios'), `${name}.${ending}`)));
}
