import { readProcFile } from './process-stat.ts';

/** How many files a process may open. Undefined without /proc, or without a free descriptor. */
export function openFilesLimit(pid: number | 'self' = 'self'): number | undefined {
  const soft = /^Max open files +(\d+)/m.exec(readProcFile(`/proc/${pid}/limits`) ?? '')?.[1];
  return soft === undefined ? undefined : Number(soft);
}
