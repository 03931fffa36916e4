// The limit of a threshold, such as `p(99)<500`, which scenarios and k6 scripts share.

/** A function of a metric's values. Times are in milliseconds. */
export type Aggregation =
  | { readonly kind: 'percentile'; /** 0 to 100. */ readonly percentile: number }
  | { readonly kind: 'avg' | 'min' | 'max' | 'med' | 'count' | 'rate' | 'value' };

export type ThresholdOperator = '<' | '<=' | '>' | '>=' | '==' | '!=';

export interface ThresholdExpression {
  readonly aggregation: Aggregation;
  readonly operator: ThresholdOperator;
  readonly limit: number;
}

/** Whether an observed value meets the expression. */
export function holds(observed: number, { operator, limit }: ThresholdExpression): boolean {
  switch (operator) {
    case '<':
      return observed < limit;
    case '<=':
      return observed <= limit;
    case '>':
      return observed > limit;
    case '>=':
      return observed >= limit;
    case '==':
      return observed === limit;
    case '!=':
      return observed !== limit;
  }
}
