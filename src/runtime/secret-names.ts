// Decides which names stand for a secret. `isSecretName` is the general rule. The narrower rules are for places where a word
// such as 'key' or 'code' is common and harmless.

const SECRET_PART = /passw|passphrase|secret|token(?!i)|credential|cookie|api_?key|authorization|signature|session_?id/i;
const SECRET_WORD = /(^|[^a-z])(key|pass|pwd?|pin|otp|code|cv[cv]|auth|jwt|sig|sid|salt|dsn)($|[^a-z])/i;

/** Cache of `isSecretName`, because a load checks the same few names in every iteration. */
const knownNames = new Map<string, boolean>();
const MAX_KNOWN_NAMES = 1_000;

export function isSecretName(name: string): boolean {
  let isSecret = knownNames.get(name);
  if (isSecret !== undefined) return isSecret;
  isSecret = SECRET_PART.test(name) || SECRET_WORD.test(name.replaceAll(/([a-z])([A-Z])/g, '$1_$2'));
  if (knownNames.size === MAX_KNOWN_NAMES) knownNames.clear();
  knownNames.set(name, isSecret);
  return isSecret;
}

/** Whether a field of this name holds a credential, or a token against forged requests. */
export function isTokenName(name: string): boolean {
  return isSecretName(name) || /[cx]srf|nonce|viewstate|eventvalidation|saml/i.test(name);
}

/** The end of a name that says that its value is a credential. */
export const CREDENTIAL = String.raw`(?:passw(?:or)?d|passphrase|\bpwd|secret|(?<!unexpected )tokens?|\bjwt|signature|credentials?|session_?id|cookies?|authorization|(?:api|access|private|secret)[-_]?key)`;
/** The narrower form of `CREDENTIAL` for a value without quotes, as in token=a. */
export const UNQUOTED_CREDENTIAL = '(?:passw(?:or)?d|secret|token|signature|(?:api|access|private|secret)[-_]?key)';
/** Matches the text before a short number that is a secret. */
export const BEFORE_PIN = /(?:pin|otp|cv[cv]|pass(?:word|code)?|pwd|secret|token)\W{1,4}$/i;
/** Matches the start of a URL whose path goes on with a token: that of a webhook, or one that ends with a name such as /token/. */
export const BEFORE_PATH_TOKEN = /(?:\b|web)hook(?:s|b2)?[./]|(?:token|secret|passw(?:or)?d|api[-_]?key)s?[/=]$/i;
export const SECRET_OPTION = /(password|passphrase|secret|token|api_?key)$/i;
export const SECRET_FLAG = /(pass(word|wd|phrase)?|secret|token|api.?key)$/i;
export const SECRET_K6_VARIABLE = /TOKEN|PASSWORD|SECRET|KEY|HEADERS/;
/** Matches the name of a recorded object whose fields are all secret. */
export const SECRET_OBJECT = /passw|secret|credential|token|card/i;
/** Matches field names that hold personal, payment or session data. */
export const PERSONAL = /user_?name|^user$|login|e_?mail|phone|card|iban|ssn|csrf|xsrf|nonce|session/i;
/**
 * Matches credentials inside a longer text, such as XML or GraphQL. A variable such as `$password` does not match. The text may be
 * a whole upload, so no part of the pattern scans a word again from each of its characters.
 */
export const EMBEDDED_CREDENTIAL =
  /(?<![$\w])(?=\w*?(?:passw(?:or)?d|secret|token|api_?key))\w+["']?\s*[:=>]\s*["']?[^$\s]|[^\s@"']@[^\s@"']+\.[a-z]{2,}/i;
