// Ends this process although one of its threads is blocked in a system call. Node would wait for that thread.

import { EXIT } from './exit-code.ts';

/** Ends the process now, with the exit code of an interruption. */
export function exitInterrupted(): void {
  exitWithoutThreads();
  process.exit(EXIT.interrupted);
}

/** Makes the process exit without waiting for its threads, whenever it exits. The exit code is preserved. */
export function exitWithoutThreads(): void {
  if (!process.listeners('exit').includes(replaceProcess)) process.on('exit', replaceProcess);
}

function replaceProcess(code: number): void {
  // execve makes the kernel end all other threads of the process.
  try {
    process.execve?.('/bin/sh', ['sh', '-c', `exit ${Number(process.exitCode ?? code)}`], {});
  } finally {
    process.kill(process.pid, 'SIGKILL');
  }
}
