// Handles write errors on standard output and standard error, such as a closed pipe.

import { EXIT } from '../runtime/exit-code.ts';

/** Error codes for a reader that has closed the pipe (`windtunnel run steady | head -1`), or a terminal that is gone. */
const READER_IS_GONE = new Set(['EPIPE', 'EIO']);

/**
 * Keeps the process alive when output fails. Otherwise the command would exit at once, leave child processes behind and lose
 * results. A missing reader is not an error. Other problems, such as a full disk, are reported once on the other stream and make
 * a passing command fail.
 */
export function outliveReaders(): void {
  const failed = new Set<NodeJS.WriteStream>();
  const { stdout, stderr } = process;
  for (const [stream, name] of [[stdout, 'standard output'] as const, [stderr, 'standard error'] as const]) {
    stream.on('error', (error: NodeJS.ErrnoException) => {
      if (READER_IS_GONE.has(error.code ?? '') || failed.has(stream)) return;
      failed.add(stream);
      const other = stream === stdout ? stderr : stdout;
      if (!failed.has(other))
        other.write(
          `windtunnel: ${name} cannot be written: ${error.message}. Redirect it to another file, or free some disk space\n`,
        );
    });
  }
  process.once('exit', () => {
    if (failed.size > 0) process.exitCode ||= EXIT.error;
  });
}
