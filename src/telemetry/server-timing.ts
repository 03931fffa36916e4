// Parses the Server-Timing header (W3C), in which a server reports how it spent its time.

export interface Timing {
  readonly name: string;
  readonly ms: number;
}

const MAX_TIMINGS = 16;
const MAX_NAME = 64;

/** The metrics that have a duration, summed by name. Ignores malformed ones, as browsers do. */
export function parseServerTiming(header: string): Timing[] {
  const sums = new Map<string, number>();
  // Remove quoted descriptions before splitting, because they may contain commas and semicolons.
  const bare = header.replaceAll(/"((?:[^"\\]|\\.)*)(?:"|$)/g, (_, text: string) => (/^[\d.]+$/.test(text) ? text : ''));
  for (const metric of bare.split(',')) {
    const [name = '', ...parameters] = metric.split(';').map((each) => each.trim());
    const ms = Number(parameters.find((each) => /^dur\s*=/i.test(each))?.split('=')[1]);
    const isValid = /^[\w!#$%&'*+.^`|~-]+$/.test(name) && name.length <= MAX_NAME && ms > 0 && Number.isFinite(ms);
    if (isValid && (sums.has(name) || sums.size < MAX_TIMINGS)) sums.set(name, (sums.get(name) ?? 0) + ms);
  }
  return [...sums].map(([name, ms]) => ({ name, ms }));
}

/** The header with only names and durations, because descriptions may hold private data. */
export function formatServerTiming(header: string): string | undefined {
  return (
    parseServerTiming(header)
      .map(({ name, ms }) => `${name};dur=${ms}`)
      .join(', ') || undefined
  );
}
