/** What the first observations show about a part that has several axes. contents.ts measures it. */

export interface Contents extends RowFindings {
  /** True if the part has at most FEW_VALUES distinct values, like the cells of a board. */
  readonly hasFewValues: boolean
  /** The largest magnitude. */
  readonly largest: number
  /** For an image: true if consecutive frames of an episode are no more alike than any two frames. */
  readonly hasUnrelatedFrames: boolean
  /** Set if the part has a shape that an image could have. */
  readonly pixels?: Pixels
  /** Set if the environment returned values that are not finite. */
  readonly hasHoles?: true
}

/** What the first observation of an environment that may not be rehearsed shows about each part. */
export interface Glimpse {
  readonly contents: readonly (Contents | null)[]
  /** The bytes that one value of the part needs (contents/value-bytes.ts). */
  readonly valueBytes: readonly (number | null)[]
}

export interface RowFindings {
  /** Set if the values of some column differ between the rows far more than they change over time within one row. */
  readonly hasUnlikeRows?: true
  /** Set if the rows, or the columns, shift by one position at each step, as in a sliding window over a time series. */
  readonly isWindow?: true
}

export interface Pixels {
  /** The frames that the environment has stacked, or 1. The lists below have one number for each channel of one frame. */
  readonly frames: number
  /** The options of the wrapper `image`. */
  readonly centre: readonly number[]
  readonly spread: readonly number[]
  readonly fill: readonly number[]
  /** The correlation of neighbouring values along both axes, in the channel where it is highest. */
  readonly likeness: number
  /**
   * That correlation for what changes between observations, in the changing channel where it is lowest. It is 0 if nothing changes. In a
   * single observation, anything may be what changes.
   */
  readonly movingLikeness: number
  /** Whether nearly all values of each channel are one background value. */
  readonly isPlain: boolean
  /** Whether no channel has more than two values. */
  readonly isBinary: boolean
  /** Whether pixels without a reading have a value far from all others, such as 65535. */
  readonly hasMarks: boolean
  /** Whether all values are integers. */
  readonly isWhole: boolean
}
