import { expectTypeOf } from 'vitest';
import type { ProgramKind } from '../../../src/harness/systems/sandbox/policy.ts';
import type { PROGRAM_ROWS } from './testing/program-rows.ts';

// The table of sandbox.machines.long.test.ts has a row for each kind of program.
expectTypeOf<keyof typeof PROGRAM_ROWS>().toEqualTypeOf<ProgramKind>();
