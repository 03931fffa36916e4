// Lets a type grow, although programs of earlier releases write its values by hand.

/**
 * `Today`, in which the members `Added` may be missing, as they are in a test double of an earlier
 * release. They are `any`, which alone lets other programs use them without a check for undefined.
 */
export type Released<Today, Added extends keyof Today> = Omit<Today, Added> & {
  // oxlint-disable-next-line typescript/no-explicit-any -- see above.
  readonly [Key in keyof Pick<Today, Added>]?: any;
};
