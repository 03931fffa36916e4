/** Reads a switch of k6. Returns undefined for any other text. */
export function parseSwitch(text: string | undefined): boolean | undefined {
  return /^(1|t|true)$/i.test(text ?? '') ? true : /^(0|f|false)$/i.test(text ?? '') ? false : undefined;
}
