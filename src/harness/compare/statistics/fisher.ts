// Fisher's exact test for two shares.

export interface Share {
  readonly hits: number;
  readonly of: number;
}

/** Returns the chance that `head` gets at least its part of all hits, if both samples have the same share. */
export function fisherGreater(base: Share, head: Share): number {
  const hits = base.hits + head.hits;
  const all = logChoose(base.of + head.of, hits);
  let chance = 0;
  for (let own = head.hits; own <= Math.min(hits, head.of); own++)
    chance += Math.exp(logChoose(head.of, own) + logChoose(base.of, hits - own) - all);
  return Math.min(1, chance);
}

function logChoose(count: number, chosen: number): number {
  let result = 0;
  for (let at = 1; at <= chosen; at++) result += Math.log((count - chosen + at) / at);
  return result;
}
