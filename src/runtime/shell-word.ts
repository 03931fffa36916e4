/** Quotes an argument for a POSIX shell, if it needs that. */
export function quoteShellWord(arg: string): string {
  return /^[\w@%+=:,./-]+$/.test(arg) ? arg : `'${arg.replaceAll("'", `'\\''`)}'`;
}
