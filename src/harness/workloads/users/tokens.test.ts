import { expect, test } from 'vitest';
import { Random } from '../../../runtime/random.ts';
import { VirtualClock } from '../../../runtime/virtual-clock.ts';
import { LoadUsers } from './load-users.ts';

function issuing() {
  const clock = new VirtualClock();
  const users = new LoadUsers({ load: 'a', clock, random: new Random(1) });
  let issued = 0;
  const renew = () => Promise.resolve({ value: `t${++issued}`, expiresIn: '100s' });
  return { clock, renew, tokenOf: (user: number) => users.contextOf({ iteration: 0, user }).token };
}

test('a token is renewed before it expires, or when it was refused', async () => {
  const { clock, renew, tokenOf } = issuing();
  const seen = [await tokenOf(0)(renew)];
  for (const ms of [89_000, 1_000]) {
    await clock.advanceAsync(ms);
    seen.push(await tokenOf(0)(renew));
  }
  seen.push(await tokenOf(0)(renew, { refused: 't1' }), await tokenOf(0)(renew, { refused: 't2' }), await tokenOf(1)(renew));
  expect(seen).toEqual(['t1', 't1', 't2', 't2', 't3', 't4']);
});

test('users that share a token wait for one renewal, and try again after its failure', async () => {
  const { renew, tokenOf } = issuing();
  const per = 'generator';
  await expect(tokenOf(0)(() => Promise.resolve('bare' as never), { per })).rejects.toThrow('must return the token as `value`');
  expect(await Promise.all([0, 1, 2].map((user) => tokenOf(user)(renew, { per })))).toEqual(['t1', 't1', 't1']);
});
