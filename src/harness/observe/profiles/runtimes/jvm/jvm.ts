// Profiles the JVM with its Flight Recorder, which WindtunnelAgent.java switches on and off.

import { copyFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { firstWhere } from '../../../../../runtime/bisect.ts';
import { sourceUrl } from '../../../../../runtime/package-files.ts';
import type { StackFrame } from '../../samples.ts';
import type { ProfileContext, ProfiledRuntime } from '../runtime.ts';
import { readStackTable, type StackTable } from '../stack-table.ts';

type WrittenFrame = readonly [className: string, method: string, line: number];

interface WrittenProfile extends StackTable<WrittenFrame> {
  /** Readings of the recorder's clock and of the wall time, ten in a second. */
  readonly marks: readonly (readonly [recordedMs: number, wallMs: number])[];
}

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
  read(given, context) {
    const written = given as WrittenProfile;
    const { samples, waits } = readStackTable(written, (frame) => locate(frame, context));
    const marks = written.marks.toSorted(([a], [b]) => a - b);
    return {
      samples: samples.map((sample) => ({ ...sample, atMs: toWallMs(sample.atMs, marks) })),
      waits: waits.map(({ fromMs, toMs, stack }) => ({ fromMs: toWallMs(fromMs, marks), toMs: toWallMs(toMs, marks), stack })),
    };
  },
};

/** A delay between a mark's two readings lowers its offset, so the largest of the nearest marks counts. */
function toWallMs(ms: number, marks: WrittenProfile['marks']): number {
  const next = firstWhere(marks, ([recordedMs]) => recordedMs > ms);
  const offsets = marks.slice(Math.max(0, next - 2), next + 2).map(([recordedMs, wallMs]) => wallMs - recordedMs);
  return offsets.length === 0 ? ms : ms + Math.max(...offsets);
}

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
