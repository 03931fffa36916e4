import { expect, test } from 'vitest';
import { describeCode } from '../../result/code-places.ts';
import { gateBlocks } from './blocks/gate.ts';
import { sentenceList } from './layout/block.ts';
import { renderForTerminal } from './layout/terminal-renderer.ts';
import { sampleGate } from './testing/sample-gate.ts';

const SCREEN = { colour: false, width: 80 };
const CODE = {
  name: 'computePersonalisedDiscountsForEveryRow',
  file: 'src/services/catalogue/pricing/product-listing.js',
  line: 512,
};

test('a sentence that is cut keeps the file and line of its function, wherever its lines break', () => {
  for (let length = 100; length < 260; length += 7) {
    const render = (subject: string): string => {
      const sentence = `${'word '.repeat(length / 5)}${'x'.repeat(length % 5)} in ${subject}; ${'more '.repeat(60)}`;
      return renderForTerminal([{ ...sentenceList('·', [sentence]), maxLines: 3 }], SCREEN);
    };
    expect(render(describeCode(CODE))).toMatch(/\(src\/services\/catalogue\/pricing\/product-listing\.js:512\)[^]*…\n$/);
    expect(render(CODE.name).trimEnd().split('\n')).toHaveLength(3);
  }
});

test("the gate's table of functions has their whole names and files", () => {
  const gate = sampleGate();
  const name = `${CODE.name} ${CODE.file}`;
  const subjects = gate.subjects.map((row) => ('grown' in row ? { ...row, grown: [{ name, base: 90, head: 290 }] } : row));
  const screen = renderForTerminal(gateBlocks({ ...gate, subjects }), SCREEN);
  expect(screen.replaceAll(/\s/g, '')).toContain(CODE.name + CODE.file);
});
