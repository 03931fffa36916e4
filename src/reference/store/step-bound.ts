// Bounds the number of instructions that a compiled statement runs, whatever the database holds (sqlite.org/opcode.html). Only
// instructions that are listed here have a bound, so anything that a later SQLite adds has none.

/** A row of EXPLAIN. */
export interface Instruction {
  readonly addr: number;
  readonly opcode: string;
  readonly p1: number;
  readonly p2: number;
  readonly p4: string | null;
}

const words = (text: string): ReadonlySet<string> => new Set(text.trim().split(/\s+/));

/** Instructions that handle one row or value. Only `Next`, `Prev`, and `Goto` back to a `Yield` form loops. */
const BOUNDED = words(`
  Add AddImm Affinity AggFinal AggStep And BeginSubrtn BitAnd BitNot BitOr Blob Cast Close CollSeq Column Concat Copy CreateBtree
  DecrJumpZero DeferredSeek Delete Divide EndCoroutine Eq Filter FilterAdd FinishSeek FkCheck FkCounter FkIfZero Found Function Ge
  Goto Gt Halt HaltIfNull IdxDelete IdxGE IdxGT IdxInsert IdxLE IdxLT IdxRowid If IfNoHope IfNot IfPos Init InitCoroutine Insert Int64
  IntCopy Integer IsNull IsTrue IsType Last Le Lt MakeRecord MemMax Multiply MustBeInt Ne NewRowid Next NoConflict Noop Not NotExists
  NotFound NotNull Null NullRow Once OpenEphemeral OpenRead OpenWrite Or ParseSchema Prev PureFunc ReadCookie Real RealAffinity Remainder ResultRow
  Return Rewind Rowid SCopy SeekGE SeekGT SeekHit SeekLE SeekLT SeekRowid SetCookie ShiftLeft ShiftRight SoftNull String8 Subtract
  TableLock Transaction TypeCheck Variable Yield ZeroOrNull`);

/** Functions whose time is at most proportional to the size of their arguments. */
const LINEAR_FUNCTIONS = words(`
  abs avg ceil ceiling char coalesce count floor hex ifnull iif length likelihood likely lower max min mod nullif octet_length round
  sign substr substring sum total trunc typeof unicode unlikely upper`);

const CALLS = words('AggStep Function PureFunc');

interface Loop {
  readonly first: number;
  readonly last: number;
}

/**
 * Returns at most how many instructions the program runs, or Infinity if that depends on the stored rows. The program must have at
 * most one SELECT, because further ones could pass rows on to each other, and multiply them.
 */
export function boundSteps(program: readonly Instruction[]): number {
  if (!program.every(isBounded)) return Infinity;
  // The first instruction jumps to a prologue at the end. The only loop there reads sqlite_sequence, which has a row per table.
  const body = program.slice(0, program[0]?.p2);
  const temporary = new Set(program.filter(({ opcode }) => opcode === 'OpenEphemeral').map(({ p1 }) => p1));
  const loops: Loop[] = [];
  for (const { addr, opcode, p1, p2 } of body) {
    if (opcode === 'Next' || opcode === 'Prev') {
      if (endsAfterOneRow(program.slice(p2, addr), addr)) continue;
      if (!temporary.has(p1)) return Infinity;
    } else if (opcode !== 'Goto' || p2 > addr || program[p2]?.opcode !== 'Yield') continue;
    // A loop in a loop is a join.
    if (p2 <= (loops.at(-1)?.last ?? -1)) return Infinity;
    loops.push({ first: p2, last: addr });
  }
  // The remaining loops run over rows that the statement lists itself, in VALUES or IN. Each such row has an instruction of its own.
  const rows = body.filter(({ opcode }) => opcode === 'Yield' || opcode === 'IdxInsert' || opcode === 'Insert').length;
  let steps = program.length;
  for (const { first, last } of loops) steps += rows * (last - first + 1);
  return steps;
}

/** Whether a loop's body always jumps over the instruction at `end` that would repeat it, as for `max` of an indexed column. */
function endsAfterOneRow(body: readonly Instruction[], end: number): boolean {
  const last = body.at(-1);
  return last?.opcode === 'Goto' && last.p2 > end && body.every(({ p2 }) => p2 !== end);
}

function isBounded({ opcode, p4 }: Instruction): boolean {
  if (!BOUNDED.has(opcode)) return false;
  // The operand of a call looks like 'hex(1)'.
  return !CALLS.has(opcode) || LINEAR_FUNCTIONS.has(p4?.split('(')[0] ?? '');
}
