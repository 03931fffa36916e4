// Records the rows of `describe.each` and `test.each`. Ids of version 0.1 contain a row's template and values, while vitest keeps
// only the formatted title.

import { attempt } from '../../../../runtime/attempt.ts';
import type { Declared } from './offers.ts';

interface TableRow {
  readonly title: string;
  readonly template: string;
  readonly values: readonly unknown[];
}

const rows: TableRow[] = [];

/** Records a row, and returns `title` unchanged. */
export function recordRow(title: string, template: string, values: readonly unknown[]): string {
  rows.push({ title, template, values });
  return title;
}

/** Titles that version 0.1 gave to the rows of a file's tables, such as 'size %i 10' for 'size 10'. */
export function findFormerTitles(file: Declared): ReadonlyMap<Declared | undefined, string> {
  const waiting = Map.groupBy(rows, ({ title }) => title);
  const titles = new Map<Declared, string>();
  // Visit the tasks in the order in which their rows were recorded: the body of a `describe` runs after that of its parent.
  const visit = ({ tasks = [] }: Declared): void => {
    for (const task of tasks) {
      const row = task.each === true ? waiting.get(task.name)?.shift() : undefined;
      // `join` throws for symbols and for some objects.
      const title = row && attempt(() => `${row.template} ${row.values.join(' ')}`);
      if (title !== undefined) titles.set(task, title);
    }
    tasks.forEach(visit);
  };
  visit(file);
  return titles;
}
