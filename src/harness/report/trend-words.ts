// Formats names and values of trends.

import type { Trend, TrendUnit } from '../result/trends.ts';
import { quantityText } from './comparison-words.ts';

export function trendValueText(unit: TrendUnit, value: number): string {
  return unit === 'per operation' ? String(Number(value.toPrecision(6))) : quantityText({ unit }, value);
}

export function trendName({ metric, variant }: Trend): string {
  return variant === 1 ? metric : `${metric} (configuration ${variant})`;
}
