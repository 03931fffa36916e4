// Maps the function names of other tools to standard verbs. For example, 'read', 'kv-get' and 'readValue' all mean read.

const VERBS = {
  read: 'read get r fetch load lookup query select scan list find',
  write: 'write put set w store save update assign',
  add: 'add insert write append broadcast put',
  append: 'append',
  cas: 'cas compare-and-set compare-and-swap',
  increment: 'add increment incr inc',
  decrement: 'decrement decr dec subtract',
  enqueue: 'enqueue push offer send publish',
  dequeue: 'dequeue pop poll take receive consume',
  drain: 'drain',
  acquire: 'acquire lock',
  release: 'release unlock',
  generate: 'generate next id',
  transfer: 'transfer',
  txn: 'txn',
} as const;

export type Verb = keyof typeof VERBS;

const NAMES = new Map(Object.entries(VERBS).map(([verb, names]) => [verb as Verb, new Set(names.split(' '))]));
const ALL = new Set([...NAMES.values()].flatMap((names) => [...names]));
/** Verbs that no model has, and words that change the meaning of a verb. */
const FOREIGN = new Set('delete remove clear swap expire and or if not absent'.split(' '));
/** Words that may be a verb, but may also name the object, as 'set' does in 'set-add'. */
const NOUNS = new Set('set list id lock'.split(' '));

/** Cache of verbs by name, because names repeat millions of times. */
const KNOWN = new Map<string, string>();

/** Returns the verb in a function's name, or the whole name if it has no verb or several. */
export function verbIn(name: string): string {
  let verb = KNOWN.get(name);
  if (verb === undefined) {
    verb = findVerb(name);
    if (KNOWN.size < 1_000) KNOWN.set(name, verb);
  }
  return verb;
}

function findVerb(name: string): string {
  const words = name
    .replaceAll(/([a-z\d])([A-Z])/g, '$1-$2')
    .toLowerCase()
    .split(/[^\p{L}\d]+/u)
    .filter((word) => word !== '');
  const whole = words.join('-');
  if (ALL.has(whole)) return whole;
  const verbs = words.filter((word) => ALL.has(word) || FOREIGN.has(word));
  const certain = verbs.length > 1 ? verbs.filter((word) => !NOUNS.has(word)) : verbs;
  return certain.length === 1 && !FOREIGN.has(certain[0] as string) ? (certain[0] as string) : whole;
}

export function is(verb: Verb, name: string): boolean {
  return NAMES.get(verb)?.has(verbIn(name)) === true;
}

export function isVerb(name: string): boolean {
  return ALL.has(verbIn(name));
}
