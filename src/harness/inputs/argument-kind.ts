// Recognises what a positional argument names.

import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { isK6Script } from '../k6/recognise.ts';
import { attempt, jsonObjectIn } from '../../runtime/attempt.ts';
import { packageFolder } from '../../runtime/package-files.ts';
import { readSavedTextSync } from '../../runtime/saved-text.ts';
import { hasComposeFile, isFolder } from './compose/compose-files.ts';

export type ArgumentKind = 'compose' | 'running' | 'script' | 'openapi' | 'har' | 'scenario';

/** Matches only at the top level of YAML, because a compose file may have a service called swagger, or embed a document. */
const OPENAPI_FIELD = /^['"]?(openapi|swagger)['"]? *:/m;
const USUAL_DOCUMENT_PATH = /^[^?#]*\/((openapi|swagger)[\w.-]*\.(json|ya?ml)|api-docs)([?#]|$)/i;

/** @param hasLoadFlag whether a flag names the load. Any folder is then a compose project, and any URL is the system. */
export function classifyArgument(arg: string, hasLoadFlag: boolean): ArgumentKind {
  if (/^https?:\/\//i.test(arg)) return !hasLoadFlag && USUAL_DOCUMENT_PATH.test(arg) ? 'openapi' : 'running';
  if (/^([\w.-]+|\[[\da-f:]+\]):\d+(\/|$)/i.test(arg) && !existsSync(arg)) return 'running';
  if (isFolder(arg)) return hasLoadFlag || (hasComposeFile(arg) && !isShippedScenario(arg)) ? 'compose' : 'scenario';
  if (/\.har$/i.test(arg)) return 'har';
  if (/\.(ya?ml|json)$/i.test(arg)) return isOpenApiDocument(attempt(() => readSavedTextSync(arg)) ?? '') ? 'openapi' : 'compose';
  return existsSync(arg) && isK6Script(arg) ? 'script' : 'scenario';
}

function isOpenApiDocument(text: string): boolean {
  const json = jsonObjectIn(text);
  if (json !== undefined) return 'openapi' in json || 'swagger' in json;
  // A document in malformed JSON goes to the reader of documents, which names the line.
  return OPENAPI_FIELD.test(text) || (/"(openapi|swagger)"\s*:/.test(text) && !/^services:/m.test(text));
}

function isShippedScenario(name: string): boolean {
  return !name.includes('/') && ['ts', 'js'].some((ending) => existsSync(join(packageFolder('scenarios'), `${name}.${ending}`)));
}
