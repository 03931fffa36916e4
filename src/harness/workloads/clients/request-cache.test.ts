import { expect, test } from 'vitest';
import { contextOf } from '../testing/driver-of.ts';
import { MAX_USER_ENTRIES } from './request-cache.ts';
import { SharedHttp } from './shared-http.ts';

function setUp(count: number) {
  const shared = new SharedHttp(contextOf({ httpEndpoints: ['shop.test'] }));
  const users = Array.from({ length: count }, (_, at) => ({ cookie: `id=${at}` }));
  const round = (method = 'GET') => users.map((user) => shared.plainRequest(user, method, shared.urlOf('/'), { ...user }));
  return { users, round };
}

test('each user reuses its own request until its headers or the method change', () => {
  const { users, round } = setUp(3);
  const first = round();
  Object.assign(users[1] ?? {}, { cookie: 'id=new' });
  const second = round();
  expect(second.map((each, at) => each === first[at])).toEqual([true, false, true]);
  expect(second.map(({ text }) => /cookie: (.*)/.exec(text.head)?.[1])).toEqual(['id=0', 'id=new', 'id=2']);
  expect(round('DELETE').map(({ method }) => method)).toEqual(['DELETE', 'DELETE', 'DELETE']);
});

test('users beyond the limit are not kept, and still send their own cookies', () => {
  const { round } = setUp(MAX_USER_ENTRIES + 10);
  const [first, second] = [round(), round()];
  expect(second.filter((each, at) => each === first[at])).toHaveLength(MAX_USER_ENTRIES);
  expect(second.filter(({ text }, at) => !text.head.includes(`cookie: id=${at}\r\n`))).toEqual([]);
});
