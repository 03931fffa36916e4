import { describe, expect, test } from 'vitest';
import { EdnError, EdnReader } from './edn.ts';

/** The single value of a text. @throws EdnError */
function parseEdn(text: string): unknown {
  const reader = new EdnReader(text);
  const value = reader.read();
  const more = reader.next();
  if (more !== undefined) throw new EdnError('more than one value', more);
  return value;
}

describe('EDN', () => {
  test.each<[string, unknown]>([
    ['nil', null],
    ['true', true],
    [' , false ,', false],
    ['0', 0],
    ['-17', -17],
    ['+5', 5],
    ['42N', 42],
    ['9007199254740993', '9007199254740993N'],
    ['-123456789012345678901234567890N', '-123456789012345678901234567890N'],
    ['1.5', 1.5],
    ['-2.5e-3', -0.0025],
    ['3.', 3],
    ['1.25M', 1.25],
    ['7M', 7],
    ['1E3', 1000],
    ['1/4', 0.25],
    ['##Inf', '##Infinity'],
    ['##-Inf', '##-Infinity'],
    ['##NaN', '##NaN'],
    ['"a\\n\\t\\"\\\\\\u00e9 ; no comment"', 'a\n\t"\\é ; no comment'],
    ['""', ''],
    ['"two\nlines"', 'two\nlines'],
    ['\\a', 'a'],
    ['\\newline', '\n'],
    ['\\space', ' '],
    ['\\u0041', 'A'],
    ['\\u', 'u'],
    ['\\(', '('],
    ['\\;', ';'],
    [':name', ':name'],
    [':jepsen.core/op-1', ':jepsen.core/op-1'],
    ['symbol/x?', 'symbol/x?'],
    ['/', '/'],
    ['-', '-'],
    ['...', '...'],
    ['[]', []],
    ['(1 [2 (3)])', [1, [2, [3]]]],
    ['#{1 :a}', { '#set': [1, ':a'] }],
    ['{:a 1, "b" [2]}', { ':a': 1, b: [2] }],
    ['{1 :number, "1" :text, nil :nil, "nil" :text}', { 1: ':number', '"1"': ':text', null: ':nil', nil: ':text' }],
    ['#:op{:f 1 :x/y 2}', { ':op/f': 1, ':x/y': 2 }],
    ['#inst "2026-11-22"', { '#inst': '2026-11-22' }],
    ['#jepsen.history.Op{:index 0}', { '#jepsen.history.Op': { ':index': 0 } }],
    ['#"a.*\\"b\\d"', { '#pattern': 'a.*\\"b\\d' }],
    ['#object[java.lang.Object 0x4f2b "a [b]"]', { '#object': ['java.lang.Object', '0x4f2b', 'a [b]'] }],
    ['[#<TimeoutException a->b> 1]', [{ '#object': ['TimeoutException a->b'] }, 1]],
    // As Clojure 1.11 prints them, with prn or pprint.
    ["[#'user/x #'clojure.core/+']", ["#'user/x", "#'clojure.core/+'"]],
    [
      '#error {\n :cause "boom"\n :trace\n [[java.lang.Thread <init> nil -1]]}',
      { '#error': { ':cause': 'boom', ':trace': [['java.lang.Thread', '<init>', null, -1]] } },
    ],
    ['#object["[B" 0x6f3 "[B@6f3"]', { '#object': ['[B', '0x6f3', '[B@6f3'] }],
    ['#atom[{:a 1} 0x4b2]', { '#atom': [{ ':a': 1 }, '0x4b2'] }],
    ['{:a [B, :b [[Ljava.lang.String;, :c [[1] B]}', { ':a': '[B', ':b': '[[Ljava.lang.String;', ':c': [[1], 'B'] }],
    ['[:a@b.c ::x :http://n1/a?b=c @a \\,]', [':a@b.c', '::x', ':http://n1/a?b=c', '@a', ',']],
    ['^{:line 1} [1]', [1]],
    ['#:op {:f 1}', { ':op/f': 1 }],
    ['[1;x\r2]', [1, 2]],
    ['; a comment\n1 ; another', 1],
    ['[1 #_2 3 #_ #_ 4 5]', [1, 3]],
    ['#_{:a [}]} 1'.replace('[}]', '[]'), 1],
    ['[1;x\n2]', [1, 2]],
    ['[:a[:b]"c"]', [':a', [':b'], 'c']],
  ])('reads %s', (text, value) => expect(parseEdn(text)).toEqual(value));

  test.each([
    ['', 'an EDN value is missing at character 0'],
    ['; only', 'an EDN value is missing'],
    ['[1 2', "']' is missing at character 4"],
    ['(1]', "unexpected ']' at character 2"],
    ['{:a}', 'a map has a key without a value'],
    ['{:a 1 :a 2}', 'same key twice'],
    ['"abc', 'a string has no closing quotation mark at character 0'],
    ['"\\q"', "unknown escape '\\q' at character 2"],
    ['"\\u12"', 'is not a character'],
    ['\\bogus', "'\\bogus' is not a character"],
    ['\\', 'a backslash has no character after it'],
    ['1 2', 'more than one value at character 2'],
    ['012', "'012' is not a number"],
    ['1x', "'1x' is not a number"],
    ['1/0', 'is not a number'],
    [':', "':' is not a keyword"],
    ['#_', 'an EDN value is missing'],
    ['#5', "'#5' is not a tag"],
    ['##Huge', "'##Huge' is not a number"],
    ['#tag', 'an EDN value is missing'],
  ])('refuses %s', (text, message) => {
    expect(() => parseEdn(text)).toThrow(EdnError);
    expect(() => parseEdn(text)).toThrow(message);
  });

  test.each(['[', '(', '{:a ', '#{', '#t ', '#_', '[#_'])(
    'nesting %s a million times is refused, not a stack overflow',
    (open) => {
      expect(() => parseEdn(open.repeat(1_000_000))).toThrow('nested deeper than 256');
    },
  );

  test('nesting that is not hostile is read', () => {
    expect(parseEdn(`${'['.repeat(250)}${']'.repeat(250)}`)).toHaveLength(1);
  });

  test('a key of a map may have any name', () => {
    const map = parseEdn('{"__proto__" 1}') as object;
    expect(Object.entries(map)).toEqual([['__proto__', 1]]);
    expect(Object.getPrototypeOf(map)).toBe(Object.prototype);
  });

  test('a reader goes from one value to the next', () => {
    const reader = new EdnReader('1 ; x\n :a ');
    expect([reader.next(), reader.read(), reader.next(), reader.read(), reader.next()]).toEqual([0, 1, 7, ':a', undefined]);
  });
});
