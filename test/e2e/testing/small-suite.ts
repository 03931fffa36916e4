import { writeTree } from '../../../src/harness/systems/packaging/testing/project.ts';

/** Gives the project in `folder` the benchmarks text/repeat-0, text/repeat-1 and so on. */
export function writeSuite(folder: string, count: number): void {
  const benchmarks = `Array.from({ length: ${count} }, (_, at) => ({ name: 'repeat-' + at, operation: () => 'a'.repeat(100 + at).split('') }))`;
  writeTree(folder, { 'bench/text.mjs': `export default { name: 'text', prepare: () => ({ benchmarks: ${benchmarks} }) };` });
}
