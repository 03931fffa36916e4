// Estimates the gate's false alarm rate by simulating far more gates than can be measured. With unchanged code, the processes of
// BASE and HEAD are interchangeable, so swapping them gives an equally likely round. The simulation keeps the measured sizes of
// the differences and randomises their signs. The signed-rank test rests on the same idea (R. A. Fisher, "The design of
// experiments", 1935). Here it is applied to the whole rule, including its scheduled tests, its minimum change and its rerun.

import { known } from '../../../runtime/assert.ts';
import type { Random } from '../../../runtime/random.ts';
import { sum } from '../../../runtime/sum.ts';
import type { SwappedSides } from '../../result/documents/gate-validation.ts';
import { conclude, judgeRerun, judgeRounds, LOOKS } from './gate-rule.ts';

const MAX_ROUNDS = known(LOOKS.at(-1), 'there is a last look').rounds;

/**
 * Simulates `draws` gates for each recorded one.
 * @param gates for each gate, the rounds of its unchanged benchmarks as ln(HEAD / BASE). If a benchmark was decided early, its
 * missing rounds are resampled from those it has.
 */
export function alarmsWithSwappedSides(
  gates: readonly (readonly (readonly number[])[])[],
  draws: number,
  random: Random,
): SwappedSides {
  let [alarms, alarmedGates] = [0, 0];
  for (const gate of gates) {
    for (let draw = 0; draw < draws; draw++) {
      const called = gate.map((rounds, at) => [String(at), drawn(rounds, random)] as const);
      const judged = judgeRounds(new Map(called));
      const changed = gate.filter((rounds, at) => {
        const first = known(judged.get(String(at)), 'each is judged');
        if (first.verdict === 'faster') return true;
        if (first.verdict !== 'slower') return false;
        const rerun = judgeRerun(resampled(rounds, MAX_ROUNDS, random));
        return conclude(first, rerun).verdict === 'slower';
      });
      alarms += changed.length;
      if (changed.length > 0) alarmedGates++;
    }
  }
  const benchmarks = sum(gates, (gate) => gate.length);
  return { draws, benchmarks: alarms / (benchmarks * draws), gates: alarmedGates / (gates.length * draws) };
}

function drawn(rounds: readonly number[], random: Random): number[] {
  const own = rounds.slice(0, MAX_ROUNDS).map((round) => swap(round, random));
  return [...own, ...resampled(rounds, MAX_ROUNDS - own.length, random)];
}

function resampled(rounds: readonly number[], count: number, random: Random): number[] {
  return Array.from({ length: count }, () => swap(known(rounds[random.integer(0, rounds.length - 1)], 'within them'), random));
}

function swap(round: number, random: Random): number {
  return random.chance(0.5) ? round : -round;
}
