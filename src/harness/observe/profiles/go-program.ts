// Recognises a Go program by the sections of its ELF file. Only Go programs are asked for a profile, because an unexpected HTTP
// request could disturb another program, such as a database.

import { closeSync, openSync, readSync } from 'node:fs';

/** Whether the file is a Go executable. Recognises only readable 64-bit little-endian ELF files. */
export function isGoProgram(path: string): boolean {
  let file: number | undefined;
  try {
    const opened = (file = openSync(path, 'r'));
    const read = (position: bigint, length: number): Buffer => {
      const bytes = Buffer.alloc(Math.min(length, 65_536));
      readSync(opened, bytes, 0, bytes.length, position);
      return bytes;
    };
    const head = read(0n, 64);
    if (head.toString('latin1', 0, 6) !== '\u007FELF\u0002\u0001') return false;
    const [sections, sectionBytes, namesPlace] = [head.readBigUInt64LE(40), head.readUInt16LE(58), head.readUInt16LE(62)];
    const names = read(sections + BigInt(sectionBytes * namesPlace), 64);
    return /\.go\.buildinfo|\.gopclntab/.test(
      read(names.readBigUInt64LE(24), Number(names.readBigUInt64LE(32))).toString('latin1'),
    );
  } catch {
    return false;
  } finally {
    if (file !== undefined) closeSync(file);
  }
}
