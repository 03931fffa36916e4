import { expect, test } from 'vitest';
import { isK6Script } from './recognise.ts';
import { writeFiles } from './testing/run-script.ts';

test.each([
  ['var u=/["]/;import h from"k6/http";function d(){h.get(u)}export{d as default};', true],
  ['(()=>{var e={1:e=>{e.exports=require("k6")}}})()', true],
  ['var h=n("k6/http"),c=()=>require("node:crypto")', true],
  ["type A = { a?: 1 }; import { sleep } from 'k6'", true],
  ['export const options = {}; export default function () {}', true],
  ["const text = `\nimport http from 'k6/http'`; /* require('k6') */ export default { name: run('k6') }", false],
  ["import { k6Script } from '@windtunnel/harness/scenario'; import type { Options } from 'k6/options'", false],
])('%s', (source, isScript) => {
  expect(isK6Script(writeFiles({ 'test.js': source }))).toBe(isScript);
});
