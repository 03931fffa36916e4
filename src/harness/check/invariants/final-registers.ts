// Checks that the final read of each register shows its last write. This needs its own check: a consistency model that ignores
// real time allows any read to be stale, so its checker cannot tell a lost write from a late one.

import { plural } from '../../../runtime/numbers.ts';
import { sum } from '../../../runtime/sum.ts';
import { nameOf, showName } from '../../history/value.ts';
import { conclude } from '../conclude.ts';
import { countFates, createFinalJudge, FATES, type MemberValues } from '../missing-writes.ts';
import { describeValue, keyOf } from '../models/model.ts';
import type { Operation } from '../operation.ts';
import { REMEDIES } from '../remedies.ts';
import { stepsOf } from '../transactions/steps.ts';
import { type CheckerVerdict, contradicted } from '../verdict.ts';

/** An operation on one register, and the value that it left there or found. */
interface Visit {
  readonly operation: Operation;
  readonly value: unknown;
  /** The value that a write is known to have replaced, in the form of `keyOf`. */
  readonly replaced?: unknown;
}

interface Register {
  readonly writes: Visit[];
  finalRead?: Visit;
}

/** Returns undefined if the history marks no read as final. */
export function checkFinalRegisters(operations: readonly Operation[], memberValues: MemberValues): CheckerVerdict | undefined {
  if (!operations.some(({ isFinal }) => isFinal === true)) return undefined;
  const registers = groupByRegister(operations);
  const losses = [...registers].flatMap(([name, { writes, finalRead }]) => {
    const write = finalRead && findLostWrite(writes, finalRead);
    if (finalRead === undefined || write === undefined) return [];
    return { name, write, finalRead, fate: createFinalJudge(memberValues(finalRead.operation.key))(keyOf(write.value)) };
  });
  const acknowledged = sum(registers.values(), ({ writes }) => writes.filter(isAcknowledged).length);
  const unread = [...registers.values()].filter(
    ({ writes, finalRead }) => finalRead === undefined && writes.some(isAcknowledged),
  );
  const counts = { acknowledged, ...countFates(losses.map(({ fate }) => fate)) };
  const gap = unread.length > 0 && {
    unexamined: unread.length,
    reason: `${plural(unread.length, 'register')} could not be read after the load`,
    remedy: REMEDIES.finalRead,
  };
  const [first] = losses;
  if (first === undefined) return { checker: 'acknowledged-writes', counts, ...conclude(undefined, [gap]) };
  const symptoms = FATES.filter((fate) => (counts[fate] ?? 0) > 0);
  const { name, write, finalRead } = first;
  const where = name === '' ? '' : ` of key ${showName(finalRead.operation.key ?? name)}`;
  const reason = `${symptoms.map((fate) => `${counts[fate]} ${fate}`).join('; ')}: the final read${where} returned ${describeValue(finalRead.value)}, although the later write of ${describeValue(write.value)} was acknowledged`;
  const describe = (operation: Operation): string =>
    operation === write.operation ? `write ${describeValue(write.value)}` : `the final read -> ${describeValue(finalRead.value)}`;
  const proof = { ...contradicted(reason, [write.operation, finalRead.operation], describe), culprit: write.operation, symptoms };
  return { checker: 'acknowledged-writes', counts, ...conclude(proof, [gap]) };
}

function isAcknowledged({ operation }: Visit): boolean {
  return operation.outcome === 'ok';
}

function groupByRegister(operations: readonly Operation[]): Map<string, Register> {
  const registers = new Map<string, Register>();
  for (const operation of operations.filter(({ outcome }) => outcome !== 'fail')) {
    const seen = new Map<Register, unknown>();
    for (const [f, key, value] of stepsOf(operation)) {
      const register = registers.getOrInsert(nameOf(key), { writes: [] });
      const isOwnWrite = register.writes.at(-1)?.operation === operation;
      if (f === 'w' && isOwnWrite) register.writes.pop();
      if (f === 'w') register.writes.push({ operation, value, replaced: seen.get(register) });
      else if (operation.outcome === 'ok' && operation.isFinal === true) register.finalRead = { operation, value };
      else if (!isOwnWrite) seen.set(register, keyOf(value));
    }
  }
  return registers;
}

/** Returns the last acknowledged write that must have replaced the value of the final read: it began later, or had read it. */
function findLostWrite(writes: readonly Visit[], finalRead: Visit): Visit | undefined {
  const value = keyOf(finalRead.value);
  const sources = writes.filter((write) => keyOf(write.value) === value);
  const writtenBy = sources.reduce((latest, { operation }) => Math.max(latest, operation.returnedAt), -1);
  return writes.findLast((write) => {
    const { calledAt, returnedAt } = write.operation;
    return (
      returnedAt < finalRead.operation.calledAt &&
      (calledAt > writtenBy || (write.replaced === value && sources.length === 1 && sources[0] !== write))
    );
  });
}
