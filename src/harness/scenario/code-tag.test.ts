import { status } from '@grpc/grpc-js';
import { expect, test } from 'vitest';
import { codesMeantBy } from './code-tag.ts';
import { GRPC_STATUSES } from '../workloads/grpc/status-names.ts';

const CODES = [
  'HTTP_500',
  'HTTP_503',
  'HTTP_404',
  'UNAVAILABLE',
  'DEADLINE_EXCEEDED',
  'deadline-exceeded',
  'CANCELLED',
  'ECONNRESET',
];

test.each([
  ['500', ['HTTP_500']],
  ['http_404', ['HTTP_404']],
  ['HTTP 503', ['HTTP_503']],
  ['5xx', ['HTTP_500', 'HTTP_503']],
  ['HTTP_4XX', ['HTTP_404']],
  ['14', ['UNAVAILABLE']],
  ['Unavailable', ['UNAVAILABLE']],
  ['DeadlineExceeded', ['DEADLINE_EXCEEDED', 'deadline-exceeded']],
  ['Canceled', ['CANCELLED']],
  ['econnreset', ['ECONNRESET']],
  ['50', []],
])('code:%s means %j', (tag, meant) => expect(CODES.filter(codesMeantBy(tag))).toEqual(meant));

test("the statuses have gRPC's own numbers", () => {
  expect(GRPC_STATUSES).toEqual(Array.from({ length: 17 }, (_, number) => status[number]));
});
