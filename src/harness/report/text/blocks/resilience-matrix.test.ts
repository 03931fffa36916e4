import { expect, test } from 'vitest';
import { matrixCells, matrixHeadings } from './resilience-matrix.ts';

test("a worker's lost writes are not put down to the service that failed", () => {
  const label = 'worker: 3 of 40 writes not done';
  const row = { subject: 'api -> queue', cells: [], weaknesses: [{ kind: 'unfinished-work', label }] };
  const matrix = { operations: ['POST /orders'], rows: [row] };
  expect([matrixHeadings(matrix)[1], matrixCells(matrix, row)[1].text]).toEqual(['other effects', label]);
});
