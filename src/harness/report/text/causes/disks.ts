// Describes the members' use of their simulated disks, and which members did not survive a fault.

import type { MemberFailure, ScenarioResult, SimulatedDisksResult } from '../../../result/schema.ts';
import { formatBytes, formatCount, formatRate, plural } from '../../../../runtime/numbers.ts';
import { plainTable, type Table } from '../layout/block.ts';
import { quote } from '../layout/phrase.ts';
import { terminalLines } from '../layout/terminal-renderer.ts';
import { fold, hang, type Style } from '../layout/text.ts';

export function fsyncTable({ members }: SimulatedDisksResult): Table {
  const rows = members.map(({ member, fsyncs, fsyncsPerSecond, writtenBytes }) => [
    quote(member),
    formatCount(fsyncs),
    formatRate(fsyncsPerSecond),
    formatBytes(writtenBytes),
  ]);
  return plainTable('disks', ['fsyncs', 'fsyncs/s', 'written'], rows);
}

export function simulatedWords({ model }: SimulatedDisksResult): string {
  return `the disks were simulated (model ${model}), so times are not those of a real disk`;
}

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

/** Returns the table of simulated disks. Empty if the disks were real. */
export function diskTable(scenario: ScenarioResult, style: Style, width: number): string[] {
  const { simulatedDisks } = scenario;
  if (simulatedDisks === undefined) return [];
  return [
    ...terminalLines([fsyncTable(simulatedDisks)], style, width),
    ...hang('    ! ', neverSyncedWords(scenario) ?? '', width).map(style.doubtful),
    ...hang('    ', simulatedWords(simulatedDisks), width).map(style.faint),
  ];
}

export function memberFailureWords({ reason, excused }: MemberFailure): string {
  return `${reason}${excused ? ', which mayStop allows' : ''}. Its last lines:`;
}

export function memberFailureLines({ casualties = [] }: ScenarioResult, style: Style, width: number): string[] {
  return casualties.flatMap((memberFailure) => [
    ...(memberFailure.excused
      ? hang('  stopped: ', memberFailureWords(memberFailure), width).map(style.doubtful)
      : [`  ${style.alarm(' DID NOT SURVIVE ')}`, ...hang('    ', memberFailureWords(memberFailure), width).map(style.bad)]),
    ...memberFailure.lastLines.flatMap((line) => fold(`      ${line}`, width)),
  ]);
}
