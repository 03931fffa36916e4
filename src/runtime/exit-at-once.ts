// Ends this process although one of its threads is blocked in a system call. Node would wait for it.

/** Makes the end of this process, whenever it comes, wait for no thread. The exit code stays. */
export function exitWithoutThreads(): void {
  if (!process.listeners('exit').includes(replaceProcess)) process.on('exit', replaceProcess);
}

function replaceProcess(code: number): void {
  // The kernel ends all other threads of a process that starts another program.
  try {
    process.execve?.('/bin/sh', ['sh', '-c', `exit ${Number(process.exitCode ?? code)}`], {});
  } finally {
    process.kill(process.pid, 'SIGKILL');
  }
}
