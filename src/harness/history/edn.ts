// A reader for EDN (extensible data notation, github.com/edn-format/edn), the notation of Jepsen's
// histories. It also reads Clojure's additions in Jepsen's files: ratios, ##Inf, #:ns{} maps,
// #"patterns", #'vars, #object[...] and the names that Clojure prints but would not read.

import { MAX_DEPTH, nameOf, wholeNumberOf } from './value.ts';

/** The error for text that is not EDN. `offset` is the position of the offending character. */
export class EdnError extends Error {
  override readonly name = 'EdnError';
  readonly code = 'edn';
  readonly reason: string;
  readonly offset: number;
  /** Whether more text could make the input valid. */
  readonly isCutOff: boolean;

  constructor(reason: string, offset: number, isCutOff = false) {
    // Shorten the reason, because it may quote a token of any length.
    const short = reason.length > 300 ? `${reason.slice(0, 100)}...${reason.slice(-100)}` : reason;
    super(`${short} at character ${offset}`);
    this.reason = short;
    this.offset = offset;
    this.isCutOff = isCutOff;
  }
}

const CHARACTERS: Record<string, string> = {
  newline: '\n',
  space: ' ',
  tab: '\t',
  return: '\r',
  formfeed: '\f',
  backspace: '\b',
};
const ESCAPES: Record<string, string> = { n: '\n', t: '\t', r: '\r', b: '\b', f: '\f', '"': '"', '\\': '\\' };

const INTEGER = /^[+-]?(0|[1-9]\d*)N?$/;
const FLOAT = /^[+-]?(0|[1-9]\d*)(\.\d*)?([eE][+-]?\d+)?M?$/;
const RATIO = /^([+-]?\d+)\/(\d+)$/;
/** Tags of plain vectors and sets, such as #clojure.lang.MapEntry[k v] and #ordered/set (1 2). */
const VECTOR_TAG = /(^|[./])(mapentry|tuple)$/i;
const SET_TAG = /(^|[./])(ordered)?set$/i;
/** Matches the tag of a Clojure record, with which a whole history may begin. */
const RECORD = /#[\w./-]+\s*(?=[[(])/y;
/** Matches the identity hash that Clojure prints for an object, as in #object[...] and #atom[...]. */
const HASH = /^0x[\da-f]+$/;
/** Java's names for classes of arrays, such as [B and [Ljava.lang.String; */
const ARRAY_CLASS = /\[{1,9}(L[\w.$]+;|[BCDFIJSZ](?=[,}]))/y;
const LINE_END = /[\r\n]/g;

// Character classes. They are in a table, not a regular expression, because the lookup runs for every character of a file.
const SPACE = 1;
const DELIMITER = 2;
const KINDS = new Uint8Array(128);
for (let code = 0; code <= 32; code++) KINDS[code] = SPACE;
KINDS[0x2c] = SPACE;
for (const code of Buffer.from('"()[]{};')) KINDS[code] = DELIMITER;

/** The comma is whitespace in EDN. */
function isSpace(code: number): boolean {
  return code < 128 ? KINDS[code] === SPACE : /\s/.test(String.fromCharCode(code));
}

function isDelimiter(code: number): boolean {
  return code < 128 ? KINDS[code] !== 0 : /\s/.test(String.fromCharCode(code));
}

/** Reads the values of a text, as value.ts describes them. nil is null; lists are arrays. */
export class EdnReader {
  readonly #text: string;
  #at = 0;
  #depth = 0;
  // Cache of keywords, because histories repeat a few of them millions of times.
  readonly #keywords: Map<string, string>;
  /**
   * For each map key, the key that came after it last time. Used to predict the next key, because most maps have the same order.
   */
  readonly #followers = new Map<string, string>();

  /** @param keywords keywords that an earlier reader of the same history has seen */
  constructor(text: string, keywords = new Map<string, string>()) {
    this.#text = text;
    this.#keywords = keywords;
  }

  /** Skips comments and discarded values (#_), and returns the offset of the next value, or undefined at the end. */
  next(): number | undefined {
    this.#skip();
    return this.#at < this.#text.length ? this.#at : undefined;
  }

  /** Position after the last value that was read. */
  get position(): number {
    return this.#at;
  }

  /** Reads the value at the current position. @throws EdnError */
  read(): unknown {
    // Increase the depth before skipping, because skipping reads discarded values (#_), which may be nested too.
    if (++this.#depth > MAX_DEPTH) throw new EdnError(`a value is nested deeper than ${MAX_DEPTH} levels`, this.#at);
    this.#skip();
    if (this.#at >= this.#text.length) throw new EdnError('an EDN value is missing', this.#at, true);
    const value = this.#readAt(this.#at, this.#text.charCodeAt(this.#at));
    this.#depth--;
    return value;
  }

  /** Enters a vector or list, tagged or not, if one begins here. `leave` ends it. */
  enter(): ']' | ')' | undefined {
    RECORD.lastIndex = this.next() ?? 0;
    if (RECORD.test(this.#text)) this.#at = RECORD.lastIndex;
    const begin = this.next();
    const open = begin === undefined ? undefined : this.#text[begin];
    if (open !== '[' && open !== '(') return undefined;
    this.#at++;
    return open === '[' ? ']' : ')';
  }

  /** Moves past `close` and returns true, if it is next. */
  leave(close: string): boolean {
    this.#skip();
    if (this.#at >= this.#text.length) throw new EdnError(`'${close}' is missing`, this.#at, true);
    if (this.#text[this.#at] !== close) return false;
    this.#at++;
    return true;
  }

  #readAt(begin: number, first: number): unknown {
    switch (first) {
      case 0x28: // (
        return this.#elements(')');
      case 0x5b: // [
        return this.#arrayClass() ?? this.#elements(']');
      case 0x7b: // {
        return this.#map('');
      case 0x22: // "
        return this.#string();
      case 0x5c: // \
        return this.#character();
      case 0x23: // #
        return this.#dispatch(begin);
      case 0x5e: // ^
        return this.#withoutMetadata();
      case 0x29:
      case 0x5d:
      case 0x7d:
        throw new EdnError(`unexpected '${this.#text[begin]}'`, begin);
      default:
        return this.#atom(begin);
    }
  }

  /** Reads the name of a Java array class such as [B, if one begins here. Its bracket never closes, so it is not a vector. */
  #arrayClass(): string | undefined {
    const following = this.#text.charCodeAt(this.#at + 1);
    // Fast path: in a class name, '[' is followed by a capital letter or another '[', which lie in this range of codes.
    if (following < 0x42 || following > 0x5b) return undefined;
    ARRAY_CLASS.lastIndex = this.#at;
    const name = ARRAY_CLASS.exec(this.#text)?.[0];
    this.#at += name?.length ?? 0;
    return name;
  }

  /** Reads a value and drops its metadata, which *print-meta* puts before it: ^{:line 1} [1 2]. */
  #withoutMetadata(): unknown {
    this.#at++;
    this.read();
    return this.read();
  }

  #skip(): void {
    for (; this.#at < this.#text.length; this.#at++) {
      const code = this.#text.charCodeAt(this.#at);
      if (code === 0x3b) {
        LINE_END.lastIndex = this.#at;
        this.#at = LINE_END.exec(this.#text)?.index ?? this.#text.length - 1;
      } else if (code === 0x23 && this.#text.charCodeAt(this.#at + 1) === 0x5f) {
        this.#at += 2;
        this.read();
        this.#at--;
      } else if (!isSpace(code)) return;
    }
  }

  #elements(close: string): unknown[] {
    this.#at++;
    const elements: unknown[] = [];
    while (!this.leave(close)) elements.push(this.read());
    return elements;
  }

  #map(namespace: string): Record<string, unknown> {
    const begin = this.#at++;
    const map: Record<string, unknown> = {};
    let key = '';
    while (!this.leave('}')) {
      key = this.#qualified(namespace, this.#keyAfter(key));
      if (this.leave('}')) throw new EdnError('a map has a key without a value', begin);
      if (Object.hasOwn(map, key)) throw new EdnError('a map has the same key twice', begin);
      const value = this.read();
      // An assignment to __proto__ would change the prototype.
      if (key === '__proto__') Object.defineProperty(map, key, { value, enumerable: true });
      else map[key] = value;
    }
    return map;
  }

  /** Reads the next key, and first tries the key that followed `previous` last time. Most maps have the same key order. */
  #keyAfter(previous: string): string {
    const expected = this.#followers.get(previous);
    if (expected !== undefined && this.#text.startsWith(expected, this.#at)) {
      const end = this.#at + expected.length;
      if (end < this.#text.length && isDelimiter(this.#text.charCodeAt(end))) {
        this.#at = end;
        return expected;
      }
    }
    const isKeyword = this.#text.charCodeAt(this.#at) === 0x3a;
    const key = nameOf(this.read());
    if (isKeyword) this.#followers.set(previous, key);
    return key;
  }

  #qualified(namespace: string, key: string): string {
    return namespace === '' || !key.startsWith(':') || key.includes('/') ? key : `:${namespace}/${key.slice(1)}`;
  }

  #dispatch(begin: number): unknown {
    const following = this.#text[begin + 1];
    if (following === '{') {
      this.#at++;
      return { '#set': this.#elements('}') };
    }
    this.#at++;
    if (following === '"') return { '#pattern': this.#string(true) };
    if (following === '<') return this.#unreadable(begin);
    if (following === "'") return `#${this.#token()}`;
    if (following === '=') {
      this.#at++;
      return { '#=': this.read() };
    }
    if (following === '#') {
      this.#at++;
      return this.#symbolicNumber(begin);
    }
    const name = this.#token();
    if (name.startsWith(':') && this.next() !== undefined && this.#text[this.#at] === '{') return this.#map(name.slice(1));
    if (!/^\p{L}/u.test(name)) throw new EdnError(`'#${name}' is not a tag`, begin, this.#isAtEnd);
    const value = this.read();
    if (Array.isArray(value) && VECTOR_TAG.test(name)) return value;
    return { [Array.isArray(value) && SET_TAG.test(name) ? '#set' : `#${name}`]: value };
  }

  /** Reads #<class text>, which old versions of Clojure print for an object. It ends at the first '>' before a delimiter. */
  #unreadable(begin: number): unknown {
    for (let at = this.#text.indexOf('>', begin); at >= 0; at = this.#text.indexOf('>', at + 1)) {
      const isEnd = at + 1 === this.#text.length || isDelimiter(this.#text.charCodeAt(at + 1));
      if (!isEnd) continue;
      this.#at = at + 1;
      return { '#object': [this.#text.slice(begin + 2, at)] };
    }
    throw new EdnError("'#<' has no closing '>'", begin, true);
  }

  /** Reads ##Inf and the like as strings, because JSON has no such numbers. */
  #symbolicNumber(begin: number): string {
    const name = this.#token();
    if (name === 'Inf') return '##Infinity';
    if (name === '-Inf') return '##-Infinity';
    if (name === 'NaN') return '##NaN';
    throw new EdnError(`'##${name}' is not a number`, begin, this.#isAtEnd);
  }

  /**
   * Reads a string.
   * @param raw whether to keep backslashes, as in a pattern
   */
  #string(raw = false): string {
    const begin = this.#at;
    let value = '';
    let from = begin + 1;
    for (let at = from; at < this.#text.length; at++) {
      const code = this.#text.charCodeAt(at);
      if (code === 0x22) {
        this.#at = at + 1;
        return value === '' ? this.#text.slice(from, at) : value + this.#text.slice(from, at);
      }
      if (code !== 0x5c) continue;
      if (raw) {
        at++;
        continue;
      }
      value += this.#text.slice(from, at);
      const [unescaped, length] = this.#escape(at + 1);
      value += unescaped;
      at += length;
      from = at + 1;
    }
    throw new EdnError('a string has no closing quotation mark', begin, true);
  }

  #escape(at: number): [value: string, length: number] {
    const kind = this.#text[at] ?? '';
    if (kind === 'u') return [this.#unicode(at + 1), 5];
    const value = ESCAPES[kind];
    if (value === undefined) throw new EdnError(`unknown escape '\\${kind}'`, at, kind === '');
    return [value, 1];
  }

  #unicode(at: number): string {
    const digits = this.#text.slice(at, at + 4);
    if (!/^[\da-fA-F]{4}$/.test(digits)) {
      throw new EdnError(`'\\u${digits}' is not a character`, at, at + 4 > this.#text.length);
    }
    return String.fromCharCode(Number.parseInt(digits, 16));
  }

  #character(): string {
    const begin = this.#at;
    this.#at++;
    const first = this.#text.codePointAt(this.#at);
    if (first === undefined || first === 0x20 || first === 0x0a)
      throw new EdnError('a backslash has no character after it', begin, first === undefined);
    const single = String.fromCodePoint(first);
    this.#at += single.length;
    // The first character may be a delimiter, as in \( or \;.
    const name = isDelimiter(first) ? single : single + this.#token();
    if (name === single) return single;
    const named = CHARACTERS[name];
    if (named !== undefined) return named;
    if (name.length === 5 && name.startsWith('u')) return this.#unicode(begin + 2);
    throw new EdnError(`'\\${name}' is not a character`, begin, this.#isAtEnd);
  }

  get #isAtEnd(): boolean {
    return this.#at >= this.#text.length;
  }

  #atom(begin: number): unknown {
    const small = this.#smallNumber(begin);
    if (small >= 0) return small;
    const token = this.#token();
    const known = this.#keywords.get(token);
    if (known !== undefined) return known;
    if (token === 'nil') return null;
    if (token === 'true') return true;
    if (token === 'false') return false;
    if (token.startsWith(':')) return this.#keyword(token, begin);
    return /^[+-]?\d/.test(token) && !HASH.test(token) ? numberOf(token, begin) : token;
  }

  /** Fast path for short integers, which most atoms are. Reads one, or returns -1 if something else is here. */
  #smallNumber(begin: number): number {
    let value = 0;
    let at = begin;
    for (; at < this.#text.length; at++) {
      const digit = this.#text.charCodeAt(at) - 0x30;
      if (digit < 0 || digit > 9) break;
      value = value * 10 + digit;
    }
    const length = at - begin;
    const isPlain = length > 0 && length <= 15 && (length === 1 || this.#text.charCodeAt(begin) !== 0x30);
    if (!isPlain || (at < this.#text.length && !isDelimiter(this.#text.charCodeAt(at)))) return -1;
    this.#at = at;
    return value;
  }

  #keyword(token: string, begin: number): string {
    if (token === ':') throw new EdnError("':' is not a keyword", begin, this.#isAtEnd);
    this.#keywords.set(token, token);
    return token;
  }

  #token(): string {
    const begin = this.#at;
    while (this.#at < this.#text.length && !isDelimiter(this.#text.charCodeAt(this.#at))) this.#at++;
    return this.#text.slice(begin, this.#at);
  }
}

function numberOf(token: string, offset: number): number | string {
  if (INTEGER.test(token)) return wholeNumberOf(token.replace('N', ''));
  if (FLOAT.test(token)) return Number(token.replace('M', ''));
  const ratio = RATIO.exec(token);
  if (ratio !== null && Number(ratio[2]) !== 0) return Number(ratio[1]) / Number(ratio[2]);
  throw new EdnError(`'${token}' is not a number`, offset);
}
