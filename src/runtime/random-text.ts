// Judges by its neighbouring characters whether a text is made of words, or may be a random token.

/** The letters that usually follow each letter. They make 99% of the pairs in technical English, and half of all possible pairs. */
const FOLLOWERS =
  'a:bcdefgiklmnprstuvwxy b:aeijlorstuy c:acehikloprstuy d:abdegilmorstuvy e:abcdefghilmnopqrstuvwxy ' +
  'f:aefilorstuy g:aeghilnorsu h:abeimorstuy i:abcdefgklmnoprstvxz j:aeosu k:aeinosu l:abdefilopstuvy ' +
  'm:abeilmnopsu n:acdefgiklmnoprstuvy o:abcdefgiklmnoprstuvwxyz p:acdefghilmoprstuy q:lu r:abcdefgiklmnoprstuvwy ' +
  's:acefhiklmopqstuwy t:acdefghilmoprstuwy u:abcdefgilmnoprst v:aeio w:adehilnors x:aceipt y:abceimnopstw z:aei ';
const USUAL_PAIRS: ReadonlySet<string> = new Set(
  FOLLOWERS.split(' ').flatMap((entry) => Array.from(entry.slice(2), (next) => entry.charAt(0) + next)),
);

const WORD = /[A-Z]?[a-z]+|[A-Z]+(?![a-z])/g;
/** The short words of names in camel case. */
const SHORT_WORD = /^(?:as|at|by|db|id|in|is|me|my|of|on|or|to|up|v)$/;

/** Shorter texts may be abbreviations, such as 'jwks'. */
const UNUSUAL = { length: 5, oddities: 1, share: 0.15 };
const RANDOM = { length: 10, oddities: 4, share: 0.28 };
/** A word of another language has up to a third of rare pairs, and random letters have a half. */
const UNPRONOUNCEABLE = { length: 16, oddities: 4, share: 0.38 };

/** Most tokens are unusual, but so are some names, such as 'healthz'. */
export function looksUnusual(text: string): boolean {
  return reaches(text, UNUSUAL);
}

/** Most long tokens look random, and hardly any name does. */
export function looksRandom(text: string): boolean {
  return reaches(text, RANDOM);
}

/** Tells most random letters from the long words of other languages. */
export function looksUnpronounceable(text: string): boolean {
  return reaches(text, UNPRONOUNCEABLE);
}

function reaches(text: string, { length, oddities, share }: typeof RANDOM): boolean {
  return text.length >= length && countOddities(text) >= Math.max(oddities, share * text.length);
}

/** Counts rare pairs of letters, digits inside a word, and words of one or two letters. */
function countOddities(text: string): number {
  let count = text.match(/\d[a-z]/gi)?.length ?? 0;
  for (const written of text.match(WORD) ?? []) {
    const word = written.toLowerCase();
    if (SHORT_WORD.test(word)) continue;
    if (word.length <= 2) count++;
    for (let at = 2; at <= word.length; at++) if (!USUAL_PAIRS.has(word.slice(at - 2, at))) count++;
  }
  return count;
}
