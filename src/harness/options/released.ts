// Lets a public type gain members without breaking user code that builds such values by hand for an earlier release.

/**
 * The type `Today` with its members `Added` made optional, so that a test double written for an earlier release still compiles.
 * The added members have the type `any`, because only `any` lets other programs use them without a check for undefined.
 */
export type Released<Today, Added extends keyof Today> = Omit<Today, Added> & {
  // oxlint-disable-next-line typescript/no-explicit-any -- see above.
  readonly [Key in keyof Pick<Today, Added>]?: any;
};
