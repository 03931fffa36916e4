import { expect, test } from 'vitest';
import { isRequestFigure, splitFigureId } from './parse-names.ts';

test.for([
  ['shop web: GET /cart p50', { scenario: 'shop', load: 'web', name: 'GET /cart', figure: 'p50' }, true],
  ['shop web: step pay failures', { scenario: 'shop', load: 'web', name: 'step pay', figure: 'failures' }, false],
  ['shop api: memory', undefined, false],
  ['shop p50', undefined, false],
])('the parts of the id %s', ([id, parts, isOfRequest]) => {
  expect([splitFigureId(id), isRequestFigure(id)]).toEqual([parts, isOfRequest]);
});
