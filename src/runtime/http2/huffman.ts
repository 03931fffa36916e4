// Decodes the Huffman code of HPACK. Source: RFC 7541, section 5.2 and appendix B.

import { HTTP2_ERROR } from './numbers.ts';
import { ConnectionError } from './connection-error.ts';

/** Bits in the code of each byte, and last of the end-of-string symbol. The code is canonical, so these lengths determine it. */
const CODE_LENGTHS = [
  13, 23, 28, 28, 28, 28, 28, 28, 28, 24, 30, 28, 28, 30, 28, 28, 28, 28, 28, 28, 28, 28, 30, 28, 28, 28, 28, 28, 28, 28, 28, 28,
  6, 10, 10, 12, 13, 6, 8, 11, 10, 10, 8, 11, 8, 6, 6, 6, 5, 5, 5, 6, 6, 6, 6, 6, 6, 6, 7, 8, 15, 6, 12, 10, 13, 6, 7, 7, 7, 7, 7,
  7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 8, 7, 8, 13, 19, 13, 14, 6, 15, 5, 6, 5, 6, 5, 6, 6, 6, 5, 7, 7, 6, 6, 6, 5,
  6, 7, 6, 5, 5, 6, 7, 7, 7, 7, 7, 15, 11, 14, 13, 28, 20, 22, 20, 20, 22, 22, 22, 23, 22, 23, 23, 23, 23, 23, 24, 23, 24, 24, 22,
  23, 24, 23, 23, 23, 23, 21, 22, 23, 22, 23, 23, 24, 22, 21, 20, 22, 22, 23, 23, 21, 23, 22, 22, 24, 21, 22, 23, 23, 21, 21, 22,
  21, 23, 22, 23, 23, 20, 22, 22, 22, 23, 22, 22, 23, 26, 26, 20, 19, 22, 23, 22, 25, 26, 26, 26, 27, 27, 26, 24, 25, 19, 21, 26,
  27, 27, 26, 27, 24, 21, 21, 26, 26, 28, 27, 27, 27, 20, 24, 20, 21, 22, 21, 21, 23, 22, 22, 25, 25, 24, 24, 26, 23, 26, 27, 26,
  26, 27, 27, 27, 27, 27, 28, 27, 27, 27, 27, 27, 26, 30,
];
const END_OF_STRING = 256;
const MIN_CODE_BITS = 5;
const MAX_CODE_BITS = 30;

/** The symbols in the order of their codes. */
const SYMBOLS = Uint16Array.from(
  [...CODE_LENGTHS.keys()].toSorted((one, other) => (CODE_LENGTHS[one] as number) - (CODE_LENGTHS[other] as number)),
);
/** The number of codes of each length. */
const COUNTS = Uint16Array.from({ length: MAX_CODE_BITS + 1 }, (_, bits) => CODE_LENGTHS.filter((each) => each === bits).length);

/** Returns the text with one character for each byte. @throws ConnectionError */
export function decodeHuffman(bytes: Buffer, start: number, end: number): string {
  const decoded = Buffer.allocUnsafe(Math.floor(((end - start) * 8) / MIN_CODE_BITS));
  let length = 0;
  // `rank` is the place of the bits read so far among the codes of their length, and `shorter` counts all shorter codes.
  let [bits, rank, shorter] = [0, 0, 0];
  let isAllOnes = true;
  for (let at = start; at < end; at++) {
    const byte = bytes[at] as number;
    for (let shift = 7; shift >= 0; shift--) {
      const bit = (byte >> shift) & 1;
      const count = COUNTS[++bits] as number;
      rank = rank * 2 + bit;
      if (rank >= count) {
        rank -= count;
        shorter += count;
        if (bit === 0) isAllOnes = false;
        continue;
      }
      const symbol = SYMBOLS[shorter + rank] as number;
      if (symbol === END_OF_STRING) throw invalid();
      decoded[length++] = symbol;
      bits = rank = shorter = 0;
      isAllOnes = true;
    }
  }
  if (bits > 7 || !isAllOnes) throw invalid();
  return decoded.toString('latin1', 0, length);
}

function invalid(): ConnectionError {
  return new ConnectionError(HTTP2_ERROR.compression, 'a header with an invalid Huffman code');
}
