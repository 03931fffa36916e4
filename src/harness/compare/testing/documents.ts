import { toComparisonDocument } from '../../result/documents/comparison-document.ts';
import { type Comparison, type ComparisonDocument, comparisonSchema } from '../../result/documents/comparison.ts';

/** Returns what `compare --format json` prints, after it has passed through the schema. */
export function asJson(comparison: Comparison): ComparisonDocument {
  return comparisonSchema.parse(JSON.parse(JSON.stringify(toComparisonDocument(comparison))));
}

/** Returns the comparison itself. @throws if its JSON does not fit the schema */
export function checked(comparison: Comparison): Comparison {
  asJson(comparison);
  return comparison;
}
