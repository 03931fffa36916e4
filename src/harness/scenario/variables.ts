// Finds the environment variables that a scenario reads, because they are needed to repeat a run, and may be secret.

import { existsSync } from 'node:fs';
import { readSavedTextSync } from '../../runtime/saved-text.ts';
import { givenNames } from '../k6/given-variables.ts';
import { rememberSecretsOf } from '../result/storage/secrets.ts';
import { type ScenarioData, secretOptions, type ValidScenario } from './valid-scenario.ts';

const ONE = /(?:process\.env|\b__ENV)(?:\.(\w+)|\[\s*['"](\w+)['"]\s*\])/g;
const SEVERAL = /\{([^{}]*)\}\s*=\s*(?:process\.env|__ENV)\b/g;

/** Returns the environment variables that a scenario's file, its base scenario's file or its k6 script reads. */
export function variablesOf({ module, basedOn, script }: Pick<ScenarioData, 'module' | 'basedOn' | 'script'>): string[] {
  const files = [basedOn, module, ...(script?.files ?? [])];
  return [...new Set(files.flatMap((file) => (file === undefined ? [] : variablesReadBy(file, process.env))))];
}

/** Returns the names of the environment variables that `file` reads and that are set. Their values may be secret. */
export function variablesReadBy(file: string, environment: NodeJS.ProcessEnv): string[] {
  if (!existsSync(file)) return [];
  const source = readSavedTextSync(file);
  const alone = [...source.matchAll(ONE)].map(([, dotted, quoted]) => dotted ?? quoted ?? '');
  const together = [...source.matchAll(SEVERAL)].flatMap(([, names = '']) => names.match(/(?<![:=]\s*)\b[A-Za-z_]\w*/g) ?? []);
  return [...new Set([...alone, ...together])].filter((name) => environment[name] !== undefined);
}

export function rememberScenarioSecrets(scenario: ValidScenario): void {
  rememberSecretsOf(scenario, variablesOf(scenario), secretOptions(scenario), givenNames(process.env));
}
