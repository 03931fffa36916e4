// Starts nodes with a known bug (canaries), to test that the checks catch that bug.

/**
 * Reads WINDTUNNEL_CANARY_NODE, which plants a known bug in nodes: 'n2=stale-reads' in node n2, and '*=stale-reads' in all.
 * Several entries are separated by commas.
 */
export function canaryEnvironment(node: string): Readonly<Record<string, string>> {
  const canaries = (process.env['WINDTUNNEL_CANARY_NODE'] ?? '')
    .split(',')
    .map((word) => word.split('=', 2))
    .filter(([name, canary]) => (name === node || name === '*') && canary !== undefined)
    .map(([, canary]) => canary);
  return canaries.length === 0 ? {} : { WINDTUNNEL_CANARY: canaries.join(',') };
}
