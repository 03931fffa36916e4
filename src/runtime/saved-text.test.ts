import { describe, expect, it } from 'vitest';
import { decodeSavedText } from './saved-text.ts';

describe('decodeSavedText', () => {
  const text = '{"city": "Zürich 🌧"}\r\n';
  it.each([
    ['UTF-8', Buffer.from(text)],
    ['UTF-8 with a mark', Buffer.from(`\uFEFF${text}`)],
    ['UTF-16, little-endian', Buffer.from(`\uFEFF${text}`, 'utf16le')],
    ['UTF-16, big-endian', Buffer.from(`\uFEFF${text}`, 'utf16le').swap16()],
  ])('reads %s', (_, bytes) => {
    expect(decodeSavedText(bytes)).toBe(text);
  });

  it('reads an empty file', () => {
    expect(decodeSavedText(new Uint8Array())).toBe('');
  });
});
