// Up to version 0.27, a result had the tokens of a fixed URL in its routes, and `windtunnel http` put them into the scenario's name.

import { hidePathTokens } from '../../../../runtime/path-tokens.ts';
import { HIDDEN } from '../../../../runtime/secrets.ts';
import { nameRequestScenario } from '../../routes/scenario-names.ts';
import type { ScenarioResult } from '../../schema.ts';
import { mapTexts } from '../secrets.ts';

interface StoredLoad {
  readonly workload?: { readonly method?: unknown; readonly url?: unknown };
}

/** Gives the scenario and its requests the names that they have today, so that they are paired with those of a new run. */
export function hideUrlTokens(scenario: ScenarioResult): void {
  const tokens: string[] = [];
  let { name } = scenario;
  for (const load of Object.values((scenario.configuration['loads'] ?? {}) as Record<string, StoredLoad | null>)) {
    const { method, url } = load?.workload ?? {};
    if (typeof url !== 'string') continue;
    const shown = hidePathTokens(url, (token) => tokens.push(token));
    if (typeof method === 'string' && name === nameAfterUrl(method, url)) name = nameAfterUrl(method, shown);
  }
  if (tokens.length === 0) return;
  const hide = (text: string): string => tokens.reduce((rest, token) => rest.replaceAll(token, HIDDEN), text);
  Object.assign(
    scenario,
    mapTexts(scenario, (text) => (text.includes('/') ? hide(text) : text)),
    { name },
  );
}

function nameAfterUrl(method: string, url: string): string {
  return nameRequestScenario(method, url.replaceAll(/^https?:\/\/|[?#].*/gs, ''));
}
