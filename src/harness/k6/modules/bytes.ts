// Converts between the bytes of scripts and those of Node.

/** Returns text as UTF-8, and an ArrayBuffer, a view or a list of numbers as it is. @param what names the value in the error */
export function toBuffer(value: unknown, what: string): Buffer {
  if (typeof value === 'string') return Buffer.from(value);
  if (value instanceof ArrayBuffer) return Buffer.from(value);
  if (ArrayBuffer.isView(value)) return Buffer.from(value.buffer, value.byteOffset, value.byteLength);
  if (Array.isArray(value) && value.every((each) => typeof each === 'number')) return Buffer.from(value);
  throw new TypeError(`${what} must be a string or an ArrayBuffer, not ${Array.isArray(value) ? 'an array' : typeof value}`);
}

/** Copies bytes, because a Buffer may be a part of a larger ArrayBuffer. */
export function toArrayBuffer(bytes: Uint8Array): ArrayBuffer {
  return new Uint8Array(bytes).buffer;
}
