// The notes that this process has printed on standard error.

const printedNotes = new Set<string>();

/** The gate launches the same project in every round. */
export function printNoteOnce(note: string): void {
  if (!printedNotes.has(note)) process.stderr.write(`windtunnel: ${note}\n`);
  printedNotes.add(note);
}

export function wasNotePrinted(note: string): boolean {
  return printedNotes.has(note);
}
