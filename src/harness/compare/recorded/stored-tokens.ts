// Up to version 0.27, a result had the tokens of a fixed URL in its routes, and `windtunnel http` put them into the scenario's name.

import { hidePathTokens } from '../../../runtime/path-tokens.ts';
import { HIDDEN } from '../../../runtime/secrets.ts';
import { nameRequestScenario } from '../../result/routes/scenario-names.ts';
import type { Run, ScenarioResult } from '../../result/schema.ts';
import { mapTexts } from '../../result/storage/secrets.ts';

interface StoredLoad {
  readonly workload?: { readonly method?: unknown; readonly url?: unknown };
}

/** Returns a run with the names that its scenarios and requests have today, so that it is paired with a new run. */
export function withoutStoredTokens(run: Run): Run {
  const scenarios = run.scenarios.map(hideInScenario);
  return scenarios.every((each, at) => each === run.scenarios[at]) ? run : { ...run, scenarios };
}

function hideInScenario(scenario: ScenarioResult): ScenarioResult {
  const tokens: string[] = [];
  let { name } = scenario;
  for (const load of Object.values((scenario.configuration['loads'] ?? {}) as Record<string, StoredLoad | null>)) {
    const { method, url } = load?.workload ?? {};
    if (typeof url !== 'string') continue;
    const shown = hidePathTokens(url, (token) => tokens.push(token));
    if (typeof method === 'string' && name === nameAfterUrl(method, url)) name = nameAfterUrl(method, shown);
  }
  if (tokens.length === 0) return scenario;
  const hide = (text: string): string => tokens.reduce((rest, token) => rest.replaceAll(token, HIDDEN), text);
  return { ...(mapTexts(scenario, (text) => (text.includes('/') ? hide(text) : text)) as ScenarioResult), name };
}

function nameAfterUrl(method: string, url: string): string {
  return nameRequestScenario(method, url.replaceAll(/^https?:\/\/|[?#].*/gs, ''));
}
