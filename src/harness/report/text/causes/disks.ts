// Describes the members' use of their simulated disks.

import type { ScenarioResult } from '../../../result/schema.ts';
import { plural } from '../../../../runtime/numbers.ts';

/** Names the members that wrote to their disks under load, and never synced. */
export function neverSyncedWords({ simulatedDisks }: Pick<ScenarioResult, 'simulatedDisks'>): string | undefined {
  if (simulatedDisks === undefined || simulatedDisks.acknowledgedWrites === 0) return undefined;
  const { members, acknowledgedWrites } = simulatedDisks;
  const careless = members.filter(({ fsyncs, writtenBytes }) => fsyncs === 0 && writtenBytes > 0);
  if (careless.length === 0) return undefined;
  const writes = plural(acknowledgedWrites, 'write');
  const names = careless.map(({ member }) => member).join(', ');
  // Say that these members acknowledged the writes only if no member synced. Otherwise the members that synced may be the ones
  // that store the data.
  const finding = members.every(({ fsyncs }) => fsyncs === 0)
    ? `${names} acknowledged ${writes} and never synced`
    : `${names} wrote to disk and never synced, while the system acknowledged ${writes}`;
  // The kernel does not pass these calls on to a FUSE file system, so they cannot be counted.
  return `${finding}, unless it used sync or syncfs, which the simulated disk cannot see`;
}
