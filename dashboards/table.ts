// A table whose rows are series. Its columns show their labels, and the values of several queries.

import type { Builder } from '@grafana/grafana-foundation-sdk/cog';
import { type DynamicConfigValue, MappingType, type Panel } from '@grafana/grafana-foundation-sdk/dashboard';
import { PromQueryFormat } from '@grafana/grafana-foundation-sdk/prometheus';
import { PanelBuilder as TableBuilder } from '@grafana/grafana-foundation-sdk/table';
import { type PanelOptions, type Query, refIdOf, targetsOf, titled } from './dashboard.ts';

export interface Link {
  readonly title: string;
  readonly url: string;
  readonly targetBlank?: true;
}

/** The words and colours of a column's values. Any other value gets the colour `otherwise`. */
export interface Tones {
  readonly values: Readonly<Record<string, { readonly color: string; readonly text?: string }>>;
  readonly otherwise: string;
}

interface ColumnLook {
  /** Pixels. Columns without a width share the rest. */
  readonly width?: number;
  /** A hidden column serves links and sorting. */
  readonly isHidden?: true;
  readonly wraps?: true;
  readonly links?: readonly Link[];
  readonly tones?: Tones;
  /** The texts that stand for numbers, in a column without tones. */
  readonly words?: Readonly<Record<number, string>>;
}

/** A column shows a label of the queries' series, or the values of its own query. */
export type Column = ColumnLook &
  ({ readonly label: string; readonly head?: string } | { readonly head: string; readonly expr: string; readonly unit?: string });

export interface TableOptions extends Omit<PanelOptions, 'queries' | 'unit'> {
  /** Rows are joined by the labels that all queries have. */
  readonly columns: readonly Column[];
  /** The head of the column by which rows are sorted. */
  readonly sortBy?: { readonly field: string; readonly desc?: true };
  /** Rows of Grafana's grid. */
  readonly height: number;
}

/** Grafana's default is 150 pixels, with which a table of ten columns does not fit a laptop's screen. */
const MIN_COLUMN_WIDTH = 70;

/** Shows a sortable table, as of the end of the time range. */
export function table({ columns, sortBy, height, ...options }: TableOptions): Builder<Panel> {
  const valued = columns.filter((column) => 'expr' in column);
  const queries = valued.map(({ head, expr }): Query => ({ expr, legend: head, instant: true }));
  // Grafana calls the column 'Value' if there is one query, and 'Value #A', 'Value #B' and so on if there are several.
  const fieldOf = (column: Column): string => {
    if ('label' in column) return column.label;
    return valued.length === 1 ? 'Value' : `Value #${refIdOf(valued.indexOf(column))}`;
  };
  const organize = {
    excludeByName: { Time: true },
    indexByName: Object.fromEntries(columns.map((column, at) => [fieldOf(column), at])),
    renameByName: Object.fromEntries(columns.map((column) => [fieldOf(column), headOf(column)])),
  };
  const panel = titled(new TableBuilder(), { ...options, unit: 'short' })
    .height(height)
    .span(options.width ?? 24)
    .minWidth(MIN_COLUMN_WIDTH)
    .targets(targetsOf({ queries }).map((target) => target.format(PromQueryFormat.Table)))
    .withTransformation({ id: 'merge', options: {} })
    .withTransformation({ id: 'organize', options: organize });
  if (sortBy !== undefined) panel.withTransformation({ id: 'sortBy', options: { sort: [sortBy] } });
  for (const column of columns) panel.overrideByName(headOf(column), propertiesOf(column));
  return panel;
}

/** Returns the reference to a cell of the clicked row, for the address of a link. */
export function cell(head: string): string {
  return `\${__data.fields.${head}:percentencode}`;
}

function headOf(column: Column): string {
  return 'label' in column ? (column.head ?? column.label) : column.head;
}

function propertiesOf(column: Column): DynamicConfigValue[] {
  const { width, isHidden, wraps, links, tones, words } = column;
  // An empty cell would repeat the text of the empty table.
  const properties: DynamicConfigValue[] = [{ id: 'noValue', value: '–' }];
  // Without the unit 'string', Grafana formats a label of digits, such as a commit, as a number.
  properties.push({ id: 'unit', value: 'label' in column ? 'string' : (column.unit ?? 'none') });
  if (width !== undefined) properties.push({ id: 'custom.width', value: width });
  if (links !== undefined) properties.push({ id: 'links', value: links });
  // Grafana 12.2 has renamed these two options, so each is given under both names.
  if (isHidden) properties.push({ id: 'custom.hidden', value: true }, { id: 'custom.hideFrom.viz', value: true });
  if (wraps)
    properties.push(
      { id: 'custom.cellOptions', value: { type: 'auto', wrapText: true } },
      { id: 'custom.wrapText', value: true },
    );
  if (words !== undefined) {
    const options = Object.fromEntries(Object.entries(words).map(([value, text]) => [value, { text }]));
    properties.push({ id: 'mappings', value: [{ type: MappingType.ValueToText, options }] });
  }
  if (tones !== undefined)
    properties.push(
      { id: 'mappings', value: [{ type: MappingType.ValueToText, options: tones.values }] },
      { id: 'color', value: { mode: 'fixed', fixedColor: tones.otherwise } },
      { id: 'custom.cellOptions', value: { type: 'color-background', mode: 'basic' } },
    );
  return properties;
}
