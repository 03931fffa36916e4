/** Limit for the characters of all keys. Each entry counts `ENTRY_CHARACTERS` more. */
const MAX_CHARACTERS = 1 << 20;
const ENTRY_CHARACTERS = 200;

/** Returns `compute` with a cache, which is emptied when it is full. */
export function cacheByText<Value extends object>(compute: (text: string) => Value): (text: string) => Value {
  const values = new Map<string, Value>();
  let characters = 0;
  return (text) => {
    let value = values.get(text);
    if (value !== undefined) return value;
    characters += text.length + ENTRY_CHARACTERS;
    if (characters > MAX_CHARACTERS) {
      values.clear();
      characters = 0;
    }
    values.set(text, (value = compute(text)));
    return value;
  };
}
