// Reads from the text of an SQL statement how it chooses, orders and bounds its rows. It needs no connection, and fits any dialect.

import { isSameName } from '../../result/plans/statement-plan.ts';
import { isWord, QUALIFIED_NAME, splitName, splitSqlTokens } from './sql-tokens.ts';
import { describeSql, normaliseTable } from './sql-traits.ts';
import { cacheByText } from './text-cache.ts';

export interface TableUse {
  /** Without its schema and quotes. */
  readonly table: string;
  /** The name as the statement writes it. */
  readonly written: string;
  /** The table's own name if it has no alias. */
  readonly alias: string;
  /** Whether it follows the word JOIN. */
  readonly isJoined: boolean;
}

export interface ColumnUse {
  /** Undefined if the statement has several tables, and does not say which one has the column. */
  readonly table: string | undefined;
  readonly alias: string | undefined;
  readonly column: string;
}

export interface Branch {
  /** Identifies the outermost OR around a token. */
  readonly group: number;
  /** The position among its operands, and their number. */
  readonly at: number;
  readonly of: number;
}

/** A comparison of a column with a value. */
export interface ColumnCondition extends ColumnUse {
  /** A 'flag' is IS NULL, or a boolean column by itself. */
  readonly operator: 'equality' | 'flag' | 'range' | 'pattern';
  /** The function through which the column passes, such as 'lower' or 'cast'. */
  readonly through?: string | undefined;
  /** Present if an OR joins the comparison with others. */
  readonly branch: Branch | undefined;
}

export interface SqlShape {
  /** Whether the statement looks for rows in a table, so that it has a plan worth reading. */
  readonly findsRows: boolean;
  readonly tables: readonly TableUse[];
  readonly conditions: readonly ColumnCondition[];
  /** The pairs of columns that must be equal. */
  readonly joins: readonly (readonly [ColumnUse, ColumnUse])[];
  /** The arguments of min() and max(). */
  readonly extremes: readonly ColumnUse[];
  readonly hasWhere: boolean;
  /** The outermost ORDER BY. It is empty if that has more than plain columns, and undefined if there is none. */
  readonly order: readonly ColumnUse[] | undefined;
  /** The number of LIMIT and FETCH clauses, also in subqueries. */
  readonly limits: number;
  /** Whether the outermost SELECT sums all its rows up in one. */
  readonly isAggregate: boolean;
  /** The statement without the columns that it returns. */
  readonly access: string;
  /** The same, without its orders and limits too. */
  readonly selection: string;
  /** The different words and names, in lower case. */
  readonly words: ReadonlySet<string>;
}

interface Token {
  readonly text: string;
  /** The text in lower case. */
  readonly word: string;
  /** The number of parentheses around it. */
  readonly depth: number;
}

/** A cast to text leaves the index of a varchar usable. Any other cast of a column is a function of it. */
const CAST_COLUMN = new RegExp(String.raw`(?<![\w$."])(${QUALIFIED_NAME})::(?!text\b)`, 'g');
const CAST = /::\w+(?: varying| precision| with(?:out)? time zone)?(?:\[\])?/gi;
const BEFORE_TABLE = /^(?:from|join|update|only|using|[,(])$/;
const KEYWORD =
  /^(?:where|on|using|set|join|inner|left|right|full|cross|natural|straight_join|group|order|having|limit|offset|fetch|window|returning|for|lock|union|except|intersect|use|force|ignore|indexed|not|and|or|select|from)$/;
const CLAUSE = /^(?:select|from|where|on|set|group|having|order|limit|offset|fetch|for|returning|union|except|intersect|;)$/;
const AGGREGATE = /^(?:count|sum|avg|min|max|exists)$/;
const OPERATORS: ReadonlyMap<string, ColumnCondition['operator']> = new Map([
  ...['=', '<=>', 'in'].map((word) => [word, 'equality'] as const),
  ['is', 'flag'],
  ...['<', '<=', '>', '>=', 'between'].map((word) => [word, 'range'] as const),
  ...['like', 'ilike'].map((word) => [word, 'pattern'] as const),
]);
/** The start of a value, of a list of values, or of a function of a value. */
const VALUE = /^(?:(?:\w+ )?\( (?:array \[ )?|- |\w+ )?\?|^(?:null|current_\w+|now \()/;

const byText = cacheByText((sql): SqlShape => {
  const tokens = readTokens(sql);
  const clauses = findClauses(tokens);
  const tables = findTableUses(tokens, clauses, sql);
  const branches = findBranches(tokens);
  const isIn = (at: number, ...names: string[]): boolean => names.includes(clauses[at] ?? '');
  const isReturned = ({ depth }: Token, at: number): boolean => depth === 0 && isIn(at, 'select', 'returning');
  const returned = withInnerTokens(tokens, isReturned);
  const bounding = withInnerTokens(tokens, (_, at) => isIn(at, 'order', 'limit', 'offset', 'fetch'));
  // A subquery among the returned columns looks for rows too.
  const hasSubquery = [...returned].filter(({ word }) => word === 'from').length > 0;
  const access = tokens.filter((token) => hasSubquery || !returned.has(token));
  const words = new Set(tokens.map(({ word }) => word));
  return {
    findsRows:
      tables.length > 0 &&
      /(?:^|; )(?:\( )*(?:select|with|update|delete|merge|declare|(?:insert|replace) .*\bselect)\b/.test(join(tokens)),
    tables,
    conditions: tokens.flatMap((_, at) =>
      isIn(at, 'where', 'on') ? (readCondition(tokens, at, tables, branches[at]) ?? []) : [],
    ),
    joins: tokens.flatMap((_, at) => (isIn(at, 'where', 'on') ? readJoin(tokens, at, tables) : [])),
    extremes: tokens.flatMap((token, at) =>
      /^(?:min|max)$/.test(tokens[at - 2]?.word ?? '') && isName(token) ? [readColumn(token, tables)] : [],
    ),
    hasWhere: words.has('where'),
    order: readOrder(
      tokens.filter(({ depth }, at) => depth === 0 && isIn(at, 'order')),
      tables,
    ),
    limits: tokens.filter(({ word }, at) => (word === 'limit' && tokens[at + 1]?.word !== 'all') || word === 'fetch').length,
    isAggregate:
      !words.has('over') &&
      !tokens.some(({ word, depth }) => depth === 0 && word === 'group') &&
      tokens.some((token, at) => isReturned(token, at) && AGGREGATE.test(token.word) && tokens[at + 1]?.word === '('),
    access: join(access),
    selection: join(access.filter((token) => !bounding.has(token))),
    words,
  };
});

/** @param sql a statement without its values and comments, such as the name of a call */
export function readSqlShape(sql: string): SqlShape {
  return byText(sql);
}

/** Returns the conditions that may be on a table's columns. */
export function selectConditions({ conditions }: SqlShape, table: string): ColumnCondition[] {
  return conditions.filter((each) => each.table === undefined || isSameName(each.table, table));
}

function join(tokens: readonly Token[]): string {
  return tokens.map(({ word }) => word).join(' ');
}

function readTokens(sql: string): Token[] {
  const withoutCasts = sql.replaceAll(CAST_COLUMN, 'cast($1)::').replaceAll(CAST, '');
  let depth = 0;
  return splitSqlTokens(withoutCasts).map((text) => {
    if (text === ')') depth = Math.max(0, depth - 1);
    const token = { text, word: text.toLowerCase(), depth };
    if (text === '(') depth++;
    return token;
  });
}

/** Returns the keyword of the clause in which each token stands. Parentheses continue the clause around them, until one of their own begins. */
function findClauses(tokens: readonly Token[]): string[] {
  const open = [''];
  return tokens.map(({ word, depth }) => {
    if (CLAUSE.test(word)) open[depth] = word;
    if (word === 'join') open[depth] = 'from';
    const clause = open[depth] ?? '';
    if (word === '(') open[depth + 1] = clause;
    return clause;
  });
}

/** Returns the branch of each token. A clause or a subquery begins anew. */
function findBranches(tokens: readonly Token[]): (Branch | undefined)[] {
  interface Group {
    readonly id: number;
    readonly outer: Place | undefined;
    operands: number;
  }
  interface Place {
    readonly group: Group;
    readonly at: number;
  }
  const open: Group[] = [{ id: -1, outer: undefined, operands: 1 }];
  const places = tokens.map(({ word, depth }, id): Place => {
    const isNew = CLAUSE.test(word) || word === 'join';
    const group = (isNew ? undefined : open[depth]) ?? { id, outer: undefined, operands: 1 };
    open[depth] = group;
    if (word === 'or') group.operands++;
    const place = { group, at: group.operands - 1 };
    if (word === '(') open[depth + 1] = { id, outer: place, operands: 1 };
    return place;
  });
  const findOutermost = (place: Place | undefined): Branch | undefined => {
    if (place === undefined) return undefined;
    const { group, at } = place;
    return findOutermost(group.outer) ?? (group.operands > 1 ? { group: group.id, at, of: group.operands } : undefined);
  };
  return places.map(findOutermost);
}

/** Returns the chosen tokens, and all within the parentheses that they open. */
function withInnerTokens(tokens: readonly Token[], isChosen: (token: Token, at: number) => boolean): Set<Token> {
  const chosen = new Set<Token>();
  let openDepth = Infinity;
  for (const [at, token] of tokens.entries()) {
    if (token.depth <= openDepth) openDepth = isChosen(token, at) ? token.depth : Infinity;
    if (openDepth !== Infinity) chosen.add(token);
  }
  return chosen;
}

function isName(token: Token | undefined): token is Token {
  return token !== undefined && isWord(token.text) && !KEYWORD.test(token.word);
}

function findTableUses(tokens: readonly Token[], clauses: readonly string[], sql: string): TableUse[] {
  const named = describeSql({ sql }).tables;
  return tokens.flatMap((token, at): TableUse[] => {
    const previous = tokens[at - 1]?.word ?? '';
    const isInPlace = BEFORE_TABLE.test(previous) && (clauses[at] === 'from' || /^\w/.test(previous));
    if (!isInPlace || !isName(token) || !named.includes(normaliseTable(token.text))) return [];
    const table = splitName(token.text).at(-1) ?? token.text;
    const next = tokens[tokens[at + 1]?.word === 'as' ? at + 2 : at + 1];
    const alias = isName(next) ? (splitName(next.text)[0] ?? table) : table;
    return [{ table, written: token.text, alias, isJoined: previous === 'join' }];
  });
}

function readColumn({ text }: Token, tables: readonly TableUse[]): ColumnUse {
  const [column = text, qualifier] = splitName(text).reverse();
  if (qualifier !== undefined)
    return { table: tables.find(({ alias }) => isSameName(alias, qualifier))?.table ?? qualifier, alias: qualifier, column };
  return { table: new Set(tables.map(({ table }) => table)).size === 1 ? tables[0]?.table : undefined, alias: undefined, column };
}

/** Whether a token is a whole operand of AND or OR. */
function isFlagAt(tokens: readonly Token[], at: number): boolean {
  const start = tokens[at - 1]?.word === '(' ? at - 2 : at - 1;
  const isAfterRange = tokens[start - 2]?.word === 'between';
  const next = tokens[at + 1]?.word ?? ';';
  return (
    /^(?:where|and|or|not)$/.test(tokens[start]?.word ?? '') &&
    !isAfterRange &&
    (/^(?:and|or|\))$/.test(next) || CLAUSE.test(next))
  );
}

function isValueAt(tokens: readonly Token[], at: number): boolean {
  return VALUE.test(join(tokens.slice(at, at + 5)));
}

/** Reads `column = ?` or `lower(column) = ?` around the operator at this position. */
function readCondition(
  tokens: readonly Token[],
  at: number,
  tables: readonly TableUse[],
  branch: Branch | undefined,
): ColumnCondition | undefined {
  const token = tokens[at];
  const operator = OPERATORS.get(token?.word ?? '');
  if (isFlagAt(tokens, at) && isName(token)) return { ...readColumn(token, tables), operator: 'flag', branch };
  if (operator === undefined || !isValueAt(tokens, at + 1)) return undefined;
  const [last, inner, opening, callee] = [1, 2, 3, 4].map((distance) => tokens[at - distance]);
  if (last?.word !== ')') return isName(last) ? { ...readColumn(last, tables), operator, branch } : undefined;
  if (!isName(inner) || opening?.word !== '(') return undefined;
  return { ...readColumn(inner, tables), operator, branch, through: isName(callee) ? callee.word : undefined };
}

function readJoin(tokens: readonly Token[], at: number, tables: readonly TableUse[]): [ColumnUse, ColumnUse][] {
  const left = tokens[at - 1];
  const right = tokens[tokens[at + 1]?.word === '(' ? at + 2 : at + 1];
  if (tokens[at]?.word !== '=' || !isName(left) || !isName(right) || isValueAt(tokens, at + 1)) return [];
  return [[readColumn(left, tables), readColumn(right, tables)]];
}

/** @param clause begins with ORDER BY */
function readOrder(clause: readonly Token[], tables: readonly TableUse[]): ColumnUse[] | undefined {
  if (clause.length === 0) return undefined;
  const keys = clause.slice(2).filter(({ word }) => !/^(?:asc|desc|nulls|first|last|,)$/.test(word));
  return keys.every(isName) ? keys.map((key) => readColumn(key, tables)) : [];
}
