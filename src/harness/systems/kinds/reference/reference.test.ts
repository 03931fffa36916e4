import { expect, test } from 'vitest';
import { reference, referenceKind, type ReferenceOptions } from './reference.ts';

test.each<[ReferenceOptions, string | undefined]>([
  [{ electionTimeout: '1s', heartbeat: '200ms' }, undefined],
  [{ heartbeat: '200ms' }, 'heartbeat does not fit: the heartbeat of 200 ms must be'],
  [{ electionTimeout: '40ms' }, 'electionTimeout does not fit'],
  [{ electionTimeout: 'slow' }, 'electionTimeout must be a duration'],
  [{ electionTimeout: '1s', compose: true }, 'electionTimeout needs nodes that the run launches'],
])('the first problem of %o is %s', (options, problem) => {
  const [issue] = referenceKind.schema.safeParse(reference(options)).error?.issues ?? [];
  expect(issue && `${issue.path.join('.')} ${issue.message}`.slice(0, problem?.length)).toBe(problem);
});
