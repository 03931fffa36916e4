// Makes a journal from the events that real services have recorded, after the database's own log and rows have confirmed them.

import { known } from '../../../src/runtime/assert.ts';
import { applyChanges } from '../model/changes.ts';
import type { Statement, Task, Usage } from '../model/interpreter.ts';
import type { Journal, JournalEntry } from '../model/outcome.ts';
import { type Application, listSteps, type Trial } from '../model/trial.ts';

interface RecordedTask extends Task {
  readonly kind: 'request' | 'job' | 'timer';
  readonly route: string;
  /** Unlike the id, this tells a job from its request and from its repeats. */
  readonly attempt: string;
}

/** A service records a statement before it sends it. A handshake is a statement that a driver sends by itself. */
interface Sent {
  readonly event: 'sent';
  readonly task: RecordedTask;
  readonly text: string;
  readonly role: Statement['role'] | 'queue' | 'handshake';
  readonly table?: string;
  readonly isUndone?: boolean;
}

export type ServiceEvent =
  | Sent
  | { readonly event: 'ended'; readonly task: RecordedTask; readonly usage: Usage; readonly ms: number }
  | { readonly event: 'started'; readonly side: Journal['side'] }
  | { readonly event: 'crashed' };

/** project/system.js writes this while the services still run. */
export interface SystemRecord {
  readonly events: readonly ServiceEvent[];
  /** The number of events from before the database was read. Later ones may have reached it or not. */
  readonly eventsBefore: number;
  /** All statements in the database's log. */
  readonly log: readonly string[];
  readonly stored: Journal['stored'];
}

/** Matches the reads and writes of an application, but not the statements that fill or inspect its database. */
const APPLICATION_STATEMENT = /^(SELECT id, |INSERT .* VALUES |LRANGE \S+:\d 0 |(RPUSH|SADD) [^\s:]+ )/;

/** @throws Error if the database contradicts the services */
export function makeJournal(trial: Trial, record: SystemRecord): Journal {
  const { events, eventsBefore, stored } = record;
  const { side } = known(
    events.find((each) => each.event === 'started'),
    'the API has started',
  );
  const ended = events.slice(0, eventsBefore).filter((each) => each.event === 'ended');
  const sent = events.filter((each) => each.event === 'sent').filter(({ role }) => role !== 'control');
  const byAttempt = Map.groupBy(sent, ({ task }) => task.attempt);
  const completed = ended.flatMap(({ task, usage }) => {
    const own = byAttempt.get(task.attempt) ?? [];
    if (own.length !== usage.statements)
      throw new Error(`The ${task.kind} ${task.id} counted ${usage.statements} statements, but sent ${own.length}.`);
    return own;
  });

  const application = side === 'base' ? trial.application : applyChanges(trial);
  const log = record.log.filter((text) => APPLICATION_STATEMENT.test(text));
  confirm('log', log, predictLog(application, completed), predictLog(application, sent));
  const rows = Object.entries(stored).flatMap(([table, ids]) => ids.map((id) => `${id} in ${table}`));
  confirm('data', rows, predictRows(application, completed), predictRows(application, sent));

  const listEntries = (kind: RecordedTask['kind']): JournalEntry[] =>
    ended
      .filter(({ task }) => task.kind === kind)
      .map(({ task, usage, ms }) => {
        const handshakes = (byAttempt.get(task.attempt) ?? []).filter(({ role }) => role === 'handshake').length;
        return { ...usage, statements: usage.statements - handshakes, handshakes, route: task.route, number: task.number, ms };
      });
  const hasCrashed = events.some(({ event }) => event === 'crashed');
  return { side, requests: listEntries('request'), jobs: listEntries('job'), stored, hasCrashed };
}

function predictLog({ database }: Application, sent: readonly Sent[]): string[] {
  // Redis never runs a command that is discarded.
  return sent.filter(({ table, isUndone }) => table !== undefined && !(isUndone && database === 'redis')).map(({ text }) => text);
}

function predictRows(application: Application, sent: readonly Sent[]): string[] {
  const unique = listSteps(application)
    .filter((step) => step.kind === 'write')
    .filter(({ conflict }) => conflict === 'unique-index');
  const kept = sent.filter(({ role, isUndone }) => role === 'write' && !isUndone);
  return [...Map.groupBy(kept, ({ table }) => table)].flatMap(([table, writes]) => {
    const rows = writes.map(({ task }) => `${task.id} in ${table}`);
    return unique.some((write) => write.table === table) ? [...new Set(rows)] : rows;
  });
}

/** Throws unless `actual` has each item at least as often as `certain`, and at most as often as `possible`. */
function confirm(source: string, actual: readonly string[], certain: readonly string[], possible: readonly string[]): void {
  const count = makeCounter(actual);
  const min = makeCounter(certain);
  const max = makeCounter(possible);
  const wrong = [...actual, ...certain].find((item) => count(item) < min(item) || count(item) > max(item));
  if (wrong === undefined) return;
  throw new Error(
    `The database's ${source} has "${wrong}" ${count(wrong)} times, but the services recorded ${min(wrong)} to ${max(wrong)}.`,
  );
}

function makeCounter(items: readonly string[]): (item: string) => number {
  const groups = Map.groupBy(items, (item) => item);
  return (item) => groups.get(item)?.length ?? 0;
}
