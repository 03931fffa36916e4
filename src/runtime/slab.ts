const SLAB_BYTES = 32 << 10;

let slab = new Uint8Array(0);
let used = 0;

/**
 * Copies long-lived bytes, such as log entries. Small copies share a
 * slab, because an ArrayBuffer for each is slow. Buffer's own pool would mix them with short-lived
 * messages, and each entry would keep those alive.
 */
export function lastingCopy(bytes: Uint8Array): Uint8Array {
  if (bytes.length > SLAB_BYTES / 8) return new Uint8Array(bytes);
  if (used + bytes.length > slab.length) [slab, used] = [new Uint8Array(SLAB_BYTES), 0];
  slab.set(bytes, used);
  return slab.subarray(used, (used += bytes.length));
}
