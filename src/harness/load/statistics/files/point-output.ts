// The interface of k6's outputs, which get every sample of a script.

import { hideUserAndQuery, shownUrl } from '../../../../runtime/hidden-values.ts';
import { isSecretName } from '../../../../runtime/secret-names.ts';
import { hideSecrets } from '../../../../runtime/secrets.ts';
import type { Tags } from '../../../k6/valid-script.ts';
import type { Point } from '../../../workloads/measures.ts';

export interface PointOutput {
  /** Gets samples without secrets. Samples in a row may share the object of their tags. */
  add(points: readonly Point[]): void;
  /** Sends what is left. May be called again, and never rejects. */
  close?(): Promise<void>;
  /** Says what the output lacks. The run goes on without it. */
  notes(): string[];
}

/** @param given the tags of --tag. They are meant for the outputs, although a commit or a build's id looks like a token. */
export function pointsWithoutSecrets(points: readonly Point[], given: Tags): Point[] {
  let shown: Point[3] = {};
  return points.map(([metric, wallMs, value, tags], at) => {
    if (tags !== points[at - 1]?.[3]) shown = tagsWithoutSecrets(tags, given);
    return [metric, wallMs, value, shown];
  });
}

function tagsWithoutSecrets(tags: Point[3], given: Tags): Point[3] {
  return Object.fromEntries(
    Object.entries(tags).map(([name, text]) => {
      if (/^\w+:\/\//.test(text)) return [name, hideSecrets(given[name] === text ? hideUserAndQuery(text) : shownUrl(text))];
      return [name, given[name] === text && !isSecretName(name) ? text : hideSecrets(text)];
    }),
  );
}
