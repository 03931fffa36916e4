// Small objects: counter, mutex, semaphore, and a register that counts its versions.

import { decideCounter } from '../counter/decide-counter.ts';
import { describeValue, keyOf, type Model } from './model.ts';
import { objectModel, roleOfChange } from './object-model.ts';
import { findExcessHolder } from './permits.ts';
import { decideVersions } from './versions.ts';
import type { Operation } from '../operation.ts';
import { HistoryStructureError } from '../operation.ts';

function refuse({ index }: Operation, reason: string): never {
  throw new HistoryStructureError(index, reason);
}

/** Returns 'required' for a successful read with a usable result, and 'ignored' for any other read. */
function roleOfRead({ outcome, output }: Operation, nilIsUnknown: boolean) {
  return outcome === 'ok' && !(nilIsUnknown && (output ?? null) === null) ? ('required' as const) : ('ignored' as const);
}

/** Counter with add and read. @param initial value before the first operation */
export function counterModel(initial: number, nilIsUnknown: boolean): Model {
  const amountOf = (operation: Operation) =>
    typeof operation.input === 'number'
      ? operation.input
      : refuse(operation, `add needs a number, not ${describeValue(operation.input)}`);
  const model = objectModel<number>({
    name: 'counter',
    initial,
    role: (operation) => {
      if (operation.f === 'read') return roleOfRead(operation, nilIsUnknown);
      if (operation.f !== 'add') refuse(operation, `an operation on a counter must be add or read, not ${operation.f}`);
      amountOf(operation);
      return roleOfChange(operation);
    },
    isBlind: ({ f }) => f === 'add',
    observes: ({ f }) => f === 'read',
    step: (total, operation) => {
      if (operation.f === 'add') return total + amountOf(operation);
      return (operation.output ?? 0) === total ? total : undefined;
    },
    describe: ({ f, input, output, outcome }) =>
      f === 'add' ? `add ${describeValue(input)}` : `read -> ${outcome === 'ok' ? describeValue(output) : '?'}`,
  });
  return { ...model, decide: (required, optional) => decideCounter(initial, required, optional) };
}

/** Object with acquire and release of permits, by default one. @param permits total number */
export function semaphoreModel(name: 'mutex' | 'semaphore', permits: number): Model {
  // A mutex operation may carry another value, such as its owner.
  const permitsOf = ({ input }: Operation) => (name === 'semaphore' && typeof input === 'number' ? input : 1);
  const model = objectModel<number>({
    name,
    initial: permits,
    role: (operation) => {
      if (operation.f !== 'acquire' && operation.f !== 'release')
        refuse(operation, `an operation on a ${name} must be acquire or release, not ${operation.f}`);
      return roleOfChange(operation);
    },
    observes: () => false,
    step: (free, operation) => {
      const next = operation.f === 'acquire' ? free - permitsOf(operation) : free + permitsOf(operation);
      return next >= 0 && next <= permits ? next : undefined;
    },
    describe: (operation) => (name === 'semaphore' ? `${operation.f} ${permitsOf(operation)}` : operation.f),
  });
  return {
    ...model,
    *decide(required, optional) {
      yield required.length;
      return findExcessHolder(permits, permitsOf, required, optional) ?? 'gave up';
    },
  };
}

/** The result of a read that found no value, at an unknown version. */
const NOTHING = [null, null];

interface Versioned {
  /** The register's version. Null until an operation has shown it. */
  readonly version: number | null;
  readonly value: unknown;
}

/**
 * Model of a register with read, write and cas of [version, value]. Every change adds 1 to the version. Invocations contain no
 * version, and results may lack it.
 * @param initial the first state; a null version means that the register may begin at any version
 */
export function versionedRegisterModel(initial: Versioned, nilIsUnknown: boolean): Model {
  const pairOf = (operation: Operation, value: unknown) =>
    Array.isArray(value) && value.length === 2
      ? (value as [unknown, unknown])
      : refuse(operation, `a value of a versioned register must be [version, value], not ${describeValue(value)}`);
  const isSame = (a: unknown, b: unknown) => keyOf(a ?? null) === keyOf(b ?? null);
  const answeredVersion = (operation: Operation): number | null => {
    const version =
      operation.outcome === 'ok' && (operation.output ?? null) !== null ? pairOf(operation, operation.output)[0] : null;
    if (version === null || Number.isSafeInteger(version)) return version as number | null;
    return refuse(operation, `a version must be a whole number below 2^53, not ${describeValue(version)}`);
  };
  /** Returns the version that the register had just before the operation, or null if unknown. */
  const foundVersion = (operation: Operation) => {
    const answered = answeredVersion(operation);
    return answered === null || operation.f === 'read' ? answered : answered - 1;
  };
  // Returns the lowest version that any operation found. Versions only grow, so that is the first known version.
  const lowestIn = (operations: readonly Operation[]) =>
    operations.reduce((lowest, operation) => Math.min(lowest, foundVersion(operation) ?? Infinity), Infinity);
  const modelWith = (lowest: number) =>
    objectModel<Versioned>({
      name: 'versioned-register',
      initial,
      role: (operation) => {
        if (operation.f === 'read') {
          if (operation.outcome !== 'ok') return 'ignored';
          return nilIsUnknown && pairOf(operation, operation.output ?? NOTHING).every((part) => part === null)
            ? 'ignored'
            : 'required';
        }
        if (operation.f !== 'write' && operation.f !== 'cas')
          refuse(operation, `an operation on a register must be read, write or cas, not ${operation.f}`);
        const [, argument] = pairOf(operation, operation.input);
        if (operation.f === 'cas') pairOf(operation, argument);
        return roleOfChange(operation);
      },
      isBlind: (operation) => operation.f === 'write' && answeredVersion(operation) === null,
      // A read of the lowest version may be the first operation that reveals the register's version. It then changes the model's
      // state from "version unknown", so it does not count as a pure observation.
      observes: (operation) => operation.f === 'read' && foundVersion(operation) !== lowest,
      step: ({ version: known, value }, operation) => {
        const found = foundVersion(operation);
        if (found !== null && found !== (known ?? lowest)) return undefined;
        const version = found ?? known;
        if (operation.f === 'read')
          return isSame(pairOf(operation, operation.output ?? NOTHING)[1], value) ? { version, value } : undefined;
        const next = version === null ? null : version + 1;
        const [, argument] = pairOf(operation, operation.input);
        if (operation.f === 'write') return { version: next, value: argument };
        const [from, to] = pairOf(operation, argument);
        return isSame(from, value) ? { version: next, value: to } : undefined;
      },
      describe: ({ f, input, output, outcome }) => {
        if (f === 'read') return `read -> ${outcome === 'ok' ? describeValue(output) : '?'}`;
        return `${f} ${describeValue((input as [unknown, unknown])[1])}${outcome === 'ok' && Array.isArray(output) ? ` -> version ${describeValue(output[0])}` : ''}`;
      },
    });
  const model: Model = { ...modelWith(Infinity), compile: (operations) => modelWith(lowestIn(operations)).compile(operations) };
  return { ...model, decide: (required, optional) => decideVersions({ model, initial, foundVersion }, required, optional) };
}
