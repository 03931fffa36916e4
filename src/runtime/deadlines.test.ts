import { expect, test } from 'vitest';
import { Random } from './random.ts';
import { VirtualClock } from './virtual-clock.ts';
import { Deadlines, Timed } from './deadlines.ts';

class Member extends Timed {
  readonly name: number;
  readonly #onTimeUp: (member: Member) => void;

  constructor(name: number, onTimeUp: (member: Member) => void) {
    super();
    this.name = name;
    this.#onTimeUp = onTimeUp;
  }

  timeIsUp(): void {
    this.#onTimeUp(this);
  }
}

test('whoever is not removed within the time is called at its end, and nobody else', () => {
  const clock = new VirtualClock();
  const random = new Random(3);
  const deadlines = new Deadlines(clock, 50);
  const expected: [name: number, atMs: number][] = [];
  const seen: [name: number, atMs: number][] = [];
  for (let name = 0; name < 2_000; name++) {
    clock.advance(random.integer(0, 3));
    const member = new Member(name, (late) => seen.push([late.name, clock.now()]));
    deadlines.add(member);
    const takesMs = random.integer(1, 60);
    if (takesMs < 50) clock.schedule(takesMs, () => deadlines.remove(member));
    else expected.push([name, clock.now() + 50]);
  }
  clock.advance(1_000);
  expect(expected.length).toBeGreaterThan(100);
  expect(seen).toEqual(expected);
  expect(deadlines.members()).toEqual([]);
  expect(clock.pendingTimers).toBe(0);
});

test('one whose time is up may begin anew at once, and remove others', () => {
  const clock = new VirtualClock();
  const deadlines = new Deadlines(clock, 10);
  const seen: [name: number, atMs: number][] = [];
  const removed = new Member(2, () => expect.unreachable('it was removed'));
  const later = new Member(3, ({ name }) => seen.push([name, clock.now()]));
  const again = new Member(1, (late) => {
    seen.push([late.name, clock.now()]);
    deadlines.remove(removed);
    if (seen.length < 4) deadlines.add(late);
  });
  deadlines.add(again);
  deadlines.add(removed);
  clock.advance(5);
  deadlines.add(later);
  clock.advance(100);
  expect(seen).toEqual([
    [1, 10],
    [3, 15],
    [1, 20],
    [1, 30],
  ]);
});
