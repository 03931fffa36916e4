// Conditions for `test.runIf` that say what is not tested, and why.

/** Returns `isMet`. @param need such as 'Linux' @param subject what the test is about */
export function needing(need: string, isMet: boolean, subject: string): boolean {
  if (!isMet) process.stderr.write(`\n!!! SKIPPED: ${subject} was NOT tested: that needs ${need}\n\n`);
  return isMet;
}

export function onLinux(subject: string): boolean {
  return needing('Linux', process.platform === 'linux', subject);
}
