// A proof is a list of evidence, all of which must hold.

export interface Evidence {
  readonly holds: boolean;
  /** A sentence, such as '12 entries were evicted' or 'nothing was evicted'. */
  readonly text: string;
}

export function evidence(holds: boolean, seen: string, missing: string): Evidence {
  return { holds, text: holds ? seen : missing };
}

/** Returns evidence that always holds. It adds an observation to the proof without affecting whether the fault is proven. */
export function remark(text: string): Evidence {
  return { holds: true, text };
}
