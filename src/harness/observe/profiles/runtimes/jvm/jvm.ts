// Profiles the JVM with its Flight Recorder, which WindtunnelAgent.java switches on and off.

import { copyFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { sourceUrl } from '../../../../../runtime/package-files.ts';
import type { StackFrame } from '../../samples.ts';
import type { ProfileContext, ProfiledRuntime } from '../runtime.ts';
import { readStackTable, type StackTable } from '../stack-table.ts';

type WrittenFrame = readonly [className: string, method: string, line: number];

const EXTENSIONS = ['java', 'kt', 'scala', 'groovy'];
/** Without these flags, the time of an inlined method goes to the next safepoint, which may be in another method. */
const EXACT_LINES = '-XX:+UnlockDiagnosticVMOptions -XX:+DebugNonSafepoints';

export const jvm: ProfiledRuntime = {
  name: 'jvm',
  title: 'the JVM',
  minMemoryBytes: 512 << 20,
  variable: 'JAVA_TOOL_OPTIONS',
  extend(usersValue, folder) {
    const agent = `-javaagent:${join(folder, 'agent.jar')}=${dirname(folder)}`;
    return `${EXACT_LINES} ${usersValue} ${/\s/.test(agent) ? `"${agent}"` : agent}`;
  },
  install: (folder) => copyFileSync(sourceUrl('harness/observe/profiles/runtimes/jvm/agent.jar'), join(folder, 'agent.jar')),
  read: (written, context) => readStackTable(written as StackTable<WrittenFrame>, (frame) => locate(frame, context)),
};

/** The recorder knows no files, so a class is the application's if the repository has a source with its package and name. */
function locate([className, method, line]: WrittenFrame, { repository, service }: ProfileContext): StackFrame | undefined {
  // Generated classes, such as those of lambdas and proxies, have no source, and other names in each process.
  if (/\$\$|\$(Hibernate)?Proxy|LambdaForm\$/.test(className)) return undefined;
  const parts = className.split(/[./]/);
  const name = `${parts.at(-1)}.${method.replace(/^lambda\$(.+)\$\d+$/, '$1')}`;
  const stem = parts.join('/').replace(/(Kt)?(\$.*)?$/, '');
  const [file] = EXTENSIONS.flatMap((extension) => repository.find({ path: `${stem}.${extension}`, service }) ?? []);
  if (file === undefined) return { name, library: parts.slice(0, -1).slice(0, 3).join('.') || 'java' };
  return { name, file, isInRepository: true, ...(line > 0 && { runningLine: line }) };
}
