// Hides the run's containers from the user's proxies and other tools that find containers by their settings.

import { HIDDEN_LABEL, type HiddenSettings, NOT_EXPOSED } from '../../../docker/hidden-settings.ts';
import { escaped } from '../../../docker/mount-parts.ts';
import { type ComposeModel, type ModelService, mountsEngineSocket } from '../model.ts';
import type { ProjectSettings } from './settings.ts';

/** Labels of Traefik and caddy-docker-proxy, which may also run outside the engine. */
const PROXY_LABEL = /^(traefik\.|caddy(_\d+)?($|\.))/i;
/** Variables of nginx-proxy and its companion for certificates. */
const PROXY_VARIABLE = /^(VIRTUAL_HOST(_MULTIPORTS)?|LETSENCRYPT_HOST)$/;

/**
 * Moves the settings of `service` into one label.
 * @param isWatched whether a container of the user watches the engine. Any label may then have a meaning.
 * @param imageLabels the labels of the service's image, which cannot be removed
 */
export function hideSettings(
  service: ModelService,
  isWatched: boolean,
  imageLabels: Readonly<Record<string, string>> = {},
): void {
  const { hidden = [], shown = [] } = Object.groupBy(Object.entries(service.labels ?? {}), ([name]) =>
    PROXY_LABEL.test(name) || (isWatched && !name.startsWith('windtunnel.')) ? 'hidden' : 'shown',
  );
  const variables = Object.entries(service.environment ?? {}).filter(
    ([name, value]) => isWatched && PROXY_VARIABLE.test(name) && value !== null,
  );
  for (const [name] of variables) delete service.environment?.[name];
  const inherited = Object.entries(imageLabels).flatMap(([name, value]) => (name in NOT_EXPOSED ? [[name, escaped(value)]] : []));
  const settings: HiddenSettings = {
    labels: Object.fromEntries([...inherited, ...hidden].map(([name, value]: unknown[]) => [String(name), String(value)])),
    env: variables.map((entry) => entry.join('=')),
  };
  service.labels = { ...Object.fromEntries(shown), ...NOT_EXPOSED, [HIDDEN_LABEL]: JSON.stringify(settings) };
}

/** Returns a proxy of the project that asks the engine without a mounted socket. Such a proxy would not see hidden labels. */
export function findUnfilteredProxy({ services = {} }: ComposeModel, settings: ProjectSettings): string | undefined {
  if (Object.values(services).some(mountsEngineSocket)) return undefined;
  const asksEngine =
    /--providers\.docker(?!=false)|^TRAEFIK_PROVIDERS_DOCKER|^CADDY_DOCKER_|\[providers\.docker\]|\bproviders:\s+docker:/i;
  return [...settings].find(([service, own]) =>
    own.some(
      ({ kind, name, text }) =>
        (kind !== 'file' || /traefik/.test(services[service]?.image ?? '')) && asksEngine.test(`${name} ${text}`),
    ),
  )?.[0];
}
