// A proof is a list of evidence, all of which must hold.

export interface Evidence {
  readonly holds: boolean;
  /** A sentence, such as '12 entries were evicted' or 'nothing was evicted'. */
  readonly text: string;
}

export function evidence(holds: boolean, seen: string, missing: string): Evidence {
  return { holds, text: holds ? seen : missing };
}

/** Returns an observation that the proof does not depend on. */
export function remark(text: string): Evidence {
  return { holds: true, text };
}
