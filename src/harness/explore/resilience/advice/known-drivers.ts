// Collects the drivers of each link from all runs. A service that hangs logs nothing, but the errors of another row name its driver.

import type { MatrixRow } from '../../../result/documents/resilience.ts';
import { callsOn } from '../call-lists.ts';
import type { RowEvidence } from '../evidence.ts';
import { rowSubject } from '../rows.ts';
import { membersOf } from '../traffic.ts';
import { type Driver, DRIVERS } from './drivers.ts';

export class KnownDrivers {
  readonly #bySubject = new Map<string, Set<Driver>>();

  add({ row, statements, members, result }: RowEvidence): void {
    const [own, callers] = [callsOn(row, statements, members), membersOf(row.from, members)];
    const isOfCaller = ({ member }: { readonly member: string }): boolean => callers.includes(member);
    const log = [
      ...(result.logPatterns ?? []).filter(isOfCaller).map(({ example }) => example),
      ...(result.casualties ?? []).filter(isOfCaller).flatMap(({ lastLines }) => lastLines),
    ].join('\n');
    const marked = own.flatMap(({ drivers = [] }) => drivers);
    const found = DRIVERS.filter(
      ({ name, protocol, logged }) => protocol === own[0]?.protocol && (marked.includes(name) || logged.test(log)),
    );
    this.#bySubject.set(rowSubject(row), new Set([...(this.#bySubject.get(rowSubject(row)) ?? []), ...found]));
  }

  /** Returns the row with the drivers' settings after its remedies. */
  addSettings(row: MatrixRow): MatrixRow {
    const drivers = DRIVERS.filter((driver) => this.#bySubject.get(row.subject)?.has(driver));
    const extend = (remedy: string): string =>
      [
        remedy,
        ...drivers.flatMap(({ name, settings }) => (remedy in settings ? [`With ${name}, ${settings[remedy]}.`] : [])),
      ].join(' ');
    return { ...row, weaknesses: row.weaknesses.map((each) => ({ ...each, remedy: extend(each.remedy) })) };
  }
}
