// One cause gets one finding, and a sound service gets none for something that only looks like a cause.

import { describe, expect, test } from 'vitest';
import { terminalLines } from '../../report/text/layout/terminal-renderer.ts';
import { findingSection } from '../../report/text/causes/finding-lines.ts';
import { styleOf } from '../../report/text/layout/text.ts';
import type { ScenarioResult } from '../../result/schema.ts';
import { diagnosed, type MadeRequest, places } from './testing/made-run.ts';

const kinds = (result: ScenarioResult) => result.diagnosis?.findings.map(({ kind }) => kind);
const said = (result: ScenarioResult) => terminalLines(findingSection(result).blocks, styleOf(false), 10_000).join('\n');
const looping = (each: (request: MadeRequest) => unknown) =>
  diagnosed((request) => Array.from({ length: 30 }, () => each(request)), { rate: 4 });
const database = (text?: string) => ({
  kind: 'client' as const,
  attributes: { 'db.system.name': 'postgresql', ...(text && { 'db.query.text': text }) },
});

describe('an N+1', () => {
  test("does not count a driver's bookkeeping spans", () => {
    const text = 'SELECT * FROM items WHERE id = $1';
    const result = looping((request) =>
      request
        .span('sql.conn.reset_session', 2, database())
        .span('sql.conn.prepare', 0.1, database(text))
        .span('sql.stmt.query', 1, database(text))
        .span('sql.rows', 2, database()),
    );
    expect(kinds(result)).toEqual(['n-plus-one']);
    expect(said(result)).toMatch(/runs `SELECT \* FROM items WHERE id = \S+` 30 times/);
    expect(said(result)).not.toContain('sql.rows');
  });

  test('of two statements in one loop is one finding, and two loops are two', () => {
    const one = looping((request) => request.sql('SELECT * FROM items', 1).sql('SELECT * FROM prices', 3));
    expect(kinds(one)).toEqual(['n-plus-one']);
    expect(said(one)).toMatch(/runs `SELECT \* FROM prices` 30 times.*\n.*also repeats `SELECT \* FROM items`/);
    const two = diagnosed(
      (request) => ['items', 'prices'].map((table) => Array.from({ length: 30 }, () => request.sql(`SELECT * FROM ${table}`, 2))),
      { rate: 4 },
    );
    expect(kinds(two)).toEqual(['n-plus-one', 'n-plus-one']);
  });

  test('has figures that agree with the breakdown', () => {
    const text = said(looping((request) => request.span('pg-pool.connect', 4).sql('SELECT 1', 2)));
    expect(text).toMatch(/: 9\d% of the slowest requests' time, including waiting for a connection\./);
    expect(text).toContain('The whole loop takes 179ms, of which 116ms is waiting for a connection');
    expect(text).toContain('Each query takes 2.00ms on average.');
  });
});

describe('an exception', () => {
  const thrown = (type: string, message: string, stack = '') => ({
    error: 'error',
    events: [
      {
        name: 'exception',
        timeMs: 0,
        attributes: { 'exception.type': type, 'exception.message': message, 'exception.stacktrace': stack },
      },
    ],
  });
  const failing = (inner: ReturnType<typeof thrown>, outer: ReturnType<typeof thrown>) =>
    diagnosed((request) => {
      request.span('query', 1, { ...database('SELECT 1'), ...inner }).thrown = outer;
    });

  test("that the service wraps is one finding, at the user's frame", () => {
    const stack = [
      'org.postgresql.util.PSQLException: no such table',
      'org.postgresql.jdbc.PgStatement.execute(PgStatement.java:371)',
      'app//com.zaxxer.hikari.pool.ProxyStatement.executeQuery(ProxyStatement.java:52)',
      'java.base/java.lang.reflect.Method.invoke(Method.java:568)',
      'org.shop.Orders.load(Orders.java:12)',
    ].join('\n\tat ');
    const result = failing(
      thrown('PSQLException', 'no such table', stack),
      thrown('IllegalStateException', 'no orders', `Caused by: ${stack}`),
    );
    expect(kinds(result)).toEqual(['exception']);
    expect(said(result)).toMatch(
      /fails with `PSQLException: no such table` at `org\.shop\.Orders\.load\(Orders\.java:12\)`.*\n.*also recorded `IllegalStateException: no orders`/,
    );
  });

  test('that the service handled is not the cause of a later one', () => {
    const result = failing(thrown('CacheError', 'the cache is away'), thrown('TypeError', 'price is undefined'));
    expect(kinds(result)).toEqual(['exception']);
    expect(said(result)).toContain('fails with `TypeError: price is undefined`');
  });
});

test('the workers that wait for a lock are a symptom of the lock', () => {
  const workers = places(4);
  const result = diagnosed((request) => request.waitInFront(workers(request.nowMs, 205)).span('cart lock', 205));
  expect(kinds(result)).toEqual(['lock']);
  expect(said(result)).toContain('As a result of this problem, `api` has too few workers');
});

test.each(['nodejs', 'ruby'])('one stall of a process in %s is no slow connection', (language) => {
  const result = diagnosed(
    (request) => (request.number < 16 ? request.own(1) : request.waitInFront(9_600 - request.nowMs).span('tcp.connect', 5_000)),
    { language, rate: 2 },
  );
  expect(kinds(result)).toEqual([]);
  expect(said(result)).toContain('Not known: why `api` made no progress for 5.0s, while `tcp.connect` was open');
  expect(said(result).includes('--cpu-profile')).toBe(language === 'nodejs');
});

test('a finding for a small part of the time does not explain the run', () => {
  const result = diagnosed(
    (request) => {
      request.sql('SELECT * FROM bills', 260);
      for (let step = 0; step < 140; step++)
        request.span(`step ${'abcdefghijklmn'[step % 14]}${'xy'[step % 2]}${'z'.repeat(step / 14)}`, 25);
    },
    { rate: 2 },
  );
  expect(kinds(result)).toEqual(['slow-statement']);
  expect(result.verdicts.explained).toBe('partial');
  expect(result.diagnosis?.summary).toMatch(/^findings account for only (7|6\.9)%/);
});

describe('a Go service that computes', () => {
  const computing = (figures: object) =>
    diagnosed((request) => request.own(80), { rate: 5, figures: { cpu: 0.4, busiestThread: 0.2, ...figures } });

  test('is told from one that collects garbage', () => {
    expect(said(computing({ gcCpuShare: 0.7 }))).toContain('is slowed by garbage collection, which takes 70% of its CPU time');
    expect(kinds(computing({ gcCpuShare: 0.7 }))).toEqual(['gc-pauses']);
    expect(kinds(computing({ gcCpuShare: 0.05 }))).toEqual(['saturated-cpu']);
    expect(kinds(computing({ gcCpuShare: 0.7, cpu: 0.02 }))).toEqual([]);
  });

  test('may be collecting, if it does not report that', () => {
    expect(said(computing({}))).toContain('does not report the CPU time of its garbage collector');
  });
});
