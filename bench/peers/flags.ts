// Checks the flags of a benchmark's program.

export function refuse(problem: string): never {
  process.stderr.write(`${problem}\n`);
  process.exit(2);
}

export function wholeNumber(option: string, given: string): number {
  const number = Number(given);
  if (Number.isSafeInteger(number) && number >= 1) return number;
  return refuse(`--${option} must be a whole number from 1 on, not '${given}'`);
}
