/** The 97.5 % quantiles of Student's t for 1 to 5 degrees of freedom. */
const STUDENT = [12.706, 4.303, 3.182, 2.776, 2.571]

/** The 97.5 % quantile of Student's t. Beyond the table, it uses the first terms of a series. [Abramowitz and Stegun 1964, 26.7.5] */
export function studentQuantile(freedom: number): number {
  return STUDENT[freedom - 1] ?? 1.96 + 2.372 / freedom + 2.823 / (freedom * freedom)
}
