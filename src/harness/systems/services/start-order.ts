/**
 * Returns, for each service, the services that must be ready first. Services that need one another, directly or through others,
 * start together.
 * @param needs by service; a service may need itself, as members of a cluster do
 */
export function startOrder(needs: ReadonlyMap<string, ReadonlySet<string>>): Map<string, string[]> {
  const reached = new Map([...needs.keys()].map((service) => [service, reachedFrom(service, needs)]));
  return new Map(
    [...needs].map(([service, needed]) => [service, [...needed].filter((other) => reached.get(other)?.has(service) === false)]),
  );
}

function reachedFrom(service: string, needs: ReadonlyMap<string, ReadonlySet<string>>): Set<string> {
  const reached = new Set<string>();
  const visit = (from: string) => {
    for (const other of needs.get(from) ?? []) {
      if (reached.has(other)) continue;
      reached.add(other);
      visit(other);
    }
  };
  visit(service);
  return reached;
}
