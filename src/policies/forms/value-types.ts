/**
 * The types of an environment's observations and actions. They follow from its spaces if those are literal (`as const`), and otherwise from
 * what its `reset` returns and its `step` takes. With several agents they are those of one agent.
 */

/** The observation type of a space or of an environment. An environment is given as an instance, its class, or a factory function. */
export type ObservationOf<Of> = [Of] extends [SpaceLike] ? ObservationIn<Of> : ObservationOfInstance<InstanceOf<Of>>

/** The action type of a space or of an environment. An environment is given as an instance, its class, or a factory function. */
export type ActionOf<Of> = [Of] extends [SpaceLike] ? ActionIn<Of> : ActionOfInstance<InstanceOf<Of>>

/** Matches a space. `actionSpace` is ruled out because an environment may also have a field `kind`. */
type SpaceLike = { readonly kind: string; readonly actionSpace?: never }

type InstanceOf<Env> = Env extends abstract new (
  ...options: never
) => infer Instance
  ? Instance
  : Env extends (...options: never) => infer Made
    ? Awaited<Made>
    : Env

type ObservationOfInstance<Env> = Env extends { readonly observationSpace: infer Space }
  ? OrElse<
      ObservationIn<OfOneAgent<Space>>,
      Env extends { reset(...options: never): infer Begun } ? PerAgent<Env, FirstObservation<Awaited<Begun>>> : unknown
    >
  : unknown

type ActionOfInstance<Env> = Env extends { readonly actionSpace: infer Space }
  ? OrElse<ActionIn<OfOneAgent<Space>>, Env extends { step(action: infer Action): unknown } ? PerAgent<Env, Action> : unknown>
  : unknown

/**
 * The type from the space if it is known, and otherwise the type from the method. The latter counts as unknown if it is `never`, which
 * `OwnEnvironment` uses for actions.
 */
type OrElse<FromSpace, FromMethod> = unknown extends FromSpace ? ([FromMethod] extends [never] ? unknown : FromMethod) : FromSpace

/** `reset` returns `{ observation, info }`, `[observation, info]` or a bare observation. */
type FirstObservation<Begun> = Begun extends { readonly observation: infer Observation }
  ? Observation
  : Begun extends readonly [infer Observation, infer Info extends object]
    ? Info extends ArrayLike<unknown>
      ? Begun
      : Observation
    : Begun

type OfOneAgent<Space> = Space extends readonly (infer One)[] ? One : Space

type PerAgent<Env, Value> = Env extends { readonly agents: infer Count extends number }
  ? Count extends 1
    ? Value
    : Value extends readonly (infer One)[]
      ? NonNullable<One>
      : Value
  : Value

/** False if `kind` is widened to string, or if the space is only known to be some `DeclaredSpace`. */
type IsLiteral<Space> = [Space] extends [{ readonly kind: infer Kind }] ? ('sequence' | 'composite' extends Kind ? false : true) : false

type ObservationIn<Space> = IsLiteral<Space> extends true ? LiteralObservation<Space> : unknown

type LiteralObservation<Space> = Space extends { readonly kind: 'discrete' }
  ? number
  : Space extends { readonly kind: 'multiDiscrete' }
    ? ArrayLike<number>
    : Space extends { readonly kind: 'multiBinary' }
      ? ArrayLike<number | boolean>
      : Space extends { readonly kind: 'box'; readonly shape: infer Shape }
        ? Numbers<Shape>
        : Space extends { readonly kind: 'dict' | 'tuple'; readonly spaces: infer Parts }
          ? { readonly [Key in keyof Parts]: ObservationIn<Parts[Key]> }
          : Space extends { readonly kind: 'sequence'; readonly space: infer Row }
            ? ArrayLike<ObservationIn<Row>>
            : unknown

/** The values of a Box are flat, or nested up to its number of axes. A single value may be a plain number. */
type Numbers<Shape> = Shape extends readonly [] | readonly [1]
  ? number | ArrayLike<number>
  : Shape extends readonly [number, ...infer Rest extends readonly [number, ...number[]]]
    ? ArrayLike<number> | ArrayLike<Numbers<Rest>>
    : Shape extends readonly [number]
      ? ArrayLike<number>
      : ArrayLike<number> | ArrayLike<ArrayLike<number> | ArrayLike<ArrayLike<number>>>

type ActionIn<Space> = IsLiteral<Space> extends true ? LiteralAction<Space> : unknown

type LiteralAction<Space> = Space extends { readonly kind: 'discrete' }
  ? number
  : Space extends { readonly kind: 'box' | 'composite' }
    ? Float32Array
    : Space extends { readonly kind: 'multiDiscrete' | 'multiBinary' }
      ? number[]
      : Space extends { readonly kind: 'dict' | 'tuple'; readonly spaces: infer Parts }
        ? { -readonly [Key in keyof Parts]: ActionIn<Parts[Key]> }
        : unknown
