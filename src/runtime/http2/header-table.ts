// The static and the dynamic table of HPACK. Source: RFC 7541, sections 2.3 and 4, and appendix A.

export interface HeaderField {
  readonly name: string;
  readonly value: string;
}

export const DEFAULT_TABLE_BYTES = 4_096;

const STATIC_ENTRIES = `
  :authority, :method=GET, :method=POST, :path=/, :path=/index.html, :scheme=http, :scheme=https, :status=200, :status=204,
  :status=206, :status=304, :status=400, :status=404, :status=500, accept-charset, accept-encoding=gzip+deflate, accept-language,
  accept-ranges, accept, access-control-allow-origin, age, allow, authorization, cache-control, content-disposition,
  content-encoding, content-language, content-length, content-location, content-range, content-type, cookie, date, etag, expect,
  expires, from, host, if-match, if-modified-since, if-none-match, if-range, if-unmodified-since, last-modified, link, location,
  max-forwards, proxy-authenticate, proxy-authorization, range, referer, refresh, retry-after, server, set-cookie,
  strict-transport-security, transfer-encoding, user-agent, vary, via, www-authenticate`;

/** Index 1 is the first entry. */
export const STATIC_TABLE: readonly HeaderField[] = STATIC_ENTRIES.split(',').map((entry) => {
  const [name = '', value = ''] = entry.trim().split('=');
  return { name, value: value.replace('+', ', ') };
});

/** Returns the size that a field has in a table or a header list. */
export function sizeOfField(name: string, value: string): number {
  return name.length + value.length + 32;
}

export class DynamicTable {
  /** The entries, oldest first. The first `#evicted` are gone, and are removed in batches, because `shift` is slow. */
  #entries: HeaderField[] = [];
  #evicted = 0;
  readonly #onEvict: ((field: HeaderField) => void) | undefined;
  #bytes = 0;
  #maxBytes = DEFAULT_TABLE_BYTES;

  constructor(onEvict?: (field: HeaderField) => void) {
    this.#onEvict = onEvict;
  }

  get maxBytes(): number {
    return this.#maxBytes;
  }

  /** Returns the entry with this index, in the index space that begins with the static table. */
  at(index: number): HeaderField | undefined {
    if (index <= STATIC_TABLE.length) return STATIC_TABLE[index - 1];
    const position = this.#entries.length + STATIC_TABLE.length - index;
    return position < this.#evicted ? undefined : this.#entries[position];
  }

  /** Adds an entry. One that is larger than the table empties it. */
  add(field: HeaderField): void {
    this.#entries.push(field);
    this.#bytes += sizeOfField(field.name, field.value);
    this.#evict();
  }

  resize(maxBytes: number): void {
    this.#maxBytes = maxBytes;
    this.#evict();
  }

  #evict(): void {
    while (this.#bytes > this.#maxBytes) {
      const oldest = this.#entries[this.#evicted++] as HeaderField;
      this.#bytes -= sizeOfField(oldest.name, oldest.value);
      this.#onEvict?.(oldest);
    }
    if (this.#evicted <= this.#entries.length / 2) return;
    this.#entries = this.#entries.slice(this.#evicted);
    this.#evicted = 0;
  }
}
