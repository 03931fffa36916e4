// A service often knows its own address, as WordPress does, and redirects or refuses a request for any other. So a request to a
// port that the run has moved names the port of the compose file.

/** The published host for each origin. It is set for a whole thread, while `followMovedPorts` leads that host back to the run. */
let hostsByOrigin: ReadonlyMap<string, string> = new Map();

/** Acts on the requests of this thread, until the result is disposed. @param movedPorts see `SystemAddresses` */
export function keepPublishedHosts(movedPorts: Readonly<Record<string, string>>): Disposable {
  const before = hostsByOrigin;
  hostsByOrigin = new Map(Object.values(movedPorts).map((to) => [`http://${to}`, findPublishedHost(movedPorts, to) ?? to]));
  return { [Symbol.dispose]: () => void (hostsByOrigin = before) };
}

/** Returns the Host header that a browser would send to this endpoint under `docker compose up`. */
export function findPublishedHost(movedPorts: Readonly<Record<string, string>>, endpoint: string): string | undefined {
  const port = Object.keys(movedPorts).find((each) => movedPorts[each] === endpoint);
  return port && new URL(`http://localhost:${port}`).host;
}

/** Adds the published host, unless the request has its own. Origin and Referer change with it, because CSRF checks compare them. */
export function withPublishedHost(origin: string, headers: Readonly<Record<string, string>>): Readonly<Record<string, string>> {
  const host = hostsByOrigin.size === 0 ? undefined : hostsByOrigin.get(origin);
  if (host === undefined) return headers;
  const changed: Record<string, string> = { host, ...headers };
  for (const [name, value] of Object.entries(headers)) {
    if (/^host$/i.test(name)) return headers;
    if (/^(origin|referer)$/i.test(name) && `${value}/`.startsWith(`${origin}/`))
      changed[name] = `http://${host}${value.slice(origin.length)}`;
  }
  return changed;
}
