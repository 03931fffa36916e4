// A proxy such as Traefik asks the engine for all containers, and routes by their labels. The run's containers therefore keep
// such settings in one label of the harness, from which the engine filter restores them for the run's own proxy.

/** Traefik routes to every container without this label, unless its option `exposedByDefault` is off. */
export const NOT_EXPOSED = { 'traefik.enable': 'false' } as const;

/** The value of this label is `HiddenSettings` as JSON. */
export const HIDDEN_LABEL = 'windtunnel.hidden';

export const PROJECT_LABEL = 'com.docker.compose.project';

export interface HiddenSettings {
  readonly labels?: Readonly<Record<string, string>>;
  /** Variables as 'NAME=value'. */
  readonly env?: readonly string[];
}

/** Returns a container's labels as the compose file has them, and its hidden variables. */
export function restoreSettings(actual: Readonly<Record<string, string>>): Required<HiddenSettings> {
  const { [HIDDEN_LABEL]: hidden, 'traefik.enable': _ours, ...others } = actual;
  if (hidden === undefined) return { labels: actual, env: [] };
  const { labels, env = [] } = JSON.parse(hidden) as HiddenSettings;
  return { labels: { ...others, ...labels }, env };
}
