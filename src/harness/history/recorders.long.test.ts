import { execFileSync, spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { expect, test } from 'vitest';
import type { HistoryEvent } from './event.ts';
import { openHistory } from './open.ts';

const docs = readFileSync(resolve(import.meta.dirname, '../../../docs/reference/histories.md'), 'utf8');
const blockOf = (language: string) => new RegExp(`\`\`\`${language}\n([^]*?)\`\`\``).exec(docs)?.[1] as string;
const HEADER = '{\\"windtunnel\\":\\"history\\",\\"version\\":1,\\"model\\":\\"register\\"}';

const LANGUAGES = [
  {
    language: 'python',
    command: 'python3',
    file: 'record.py',
    arguments: ['record.py'],
    program: `${blockOf('python')}\nrecord(3, 'invoke', 'write', 1)\nrecord(3, 'ok', 'write', 1)\n`,
  },
  {
    language: 'go',
    command: 'go',
    file: 'main.go',
    arguments: ['run', 'main.go'],
    program: `package main
import ("encoding/json"; "os"; "sync"; "time")
var mutex sync.Mutex
var start = time.Now()
var file, _ = os.Create("history.jsonl")
var out = json.NewEncoder(file)
${blockOf('go')}
func main() {
	file.WriteString("${HEADER}\\n")
	record(3, "invoke", "write", 1)
	record(3, "ok", "write", 1)
}`,
  },
  {
    language: 'java',
    command: 'java',
    file: 'Recorder.java',
    arguments: ['Recorder.java'],
    program: `class Recorder {
static java.io.PrintStream out;
${blockOf('java')}
public static void main(String[] arguments) throws Exception {
  out = new java.io.PrintStream("history.jsonl");
  out.println("${HEADER}");
  record(3, "invoke", "write", 1);
  record(3, "ok", "write", 1);
  out.close();
}
}`,
  },
];

for (const { language, command, file, program, arguments: args } of LANGUAGES) {
  const isThere = spawnSync(command, [command === 'go' ? 'version' : '-version']).error === undefined;
  test(`in ${language}`, { timeout: 120_000, tags: language === 'python' ? [] : ['nightly'] }, async ({ skip }) => {
    skip(!isThere, `there is no ${command} on the PATH`);
    const folder = mkdtempSync(join(tmpdir(), 'windtunnel-recorder-'));
    try {
      writeFileSync(join(folder, file), program);
      execFileSync(command, args, { cwd: folder, stdio: 'pipe' });
      const { model, batches } = await openHistory(join(folder, 'history.jsonl'));
      const events: HistoryEvent[] = [];
      for await (const batch of batches) events.push(...batch);
      expect(model).toBe('register');
      expect(events).toMatchObject([
        { index: 0, process: 3, type: 'invoke', f: 'write', value: 1 },
        { index: 1, process: 3, type: 'ok', f: 'write', value: 1 },
      ]);
    } finally {
      rmSync(folder, { recursive: true, force: true });
    }
  });
}
