// The compiler checks this file, and so the table that it imports: every workload needs a row, and no cell may be 0.

import { expectTypeOf } from 'vitest';
import type { EXIT } from '../../runtime/exit-code.ts';
import type { EXIT_CODES, Failing } from '../testing/hopeless/table.ts';

type Kind = keyof typeof EXIT_CODES;

expectTypeOf<'http' | 'unique-ids'>().toExtend<Kind>();
// A pattern or `string` among the keys would make every row optional.
expectTypeOf<'my-own'>().not.toExtend<Kind>();
expectTypeOf<typeof EXIT.passed>().not.toExtend<Failing>();
