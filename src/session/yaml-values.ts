/**
 * Turns a settings file into values that mean what was written. YAML's plain values cannot tell `100.0` from `100`, or `"7"` from `7`,
 * once `--set` has read them, so an environment's arguments become the texts that `--set` takes. An entry of rl-zoo3 and `env_kwargs` have
 * the booleans of PyYAML, which reads those files for rl-zoo3: `no` is false there.
 */
import { type Document, type Scalar, visit } from 'yaml'
import { floatOf, isMap, keyNamed, nameOfKey, withoutKinds } from '../envs/identity/arguments/kinds.ts'
import { assignedText, booleanWord, isScalarText, isZeroPadded, literalOf } from '../envs/identity/arguments/literals.ts'
import { SETTING_NAMES } from '../settings/flags.ts'
import { isRoundedInteger } from '../settings/readers.ts'
import { hasZooNames } from '../settings/sb3/zoo-file.ts'

/** A scalar of the document. Unlike a value, it keeps how it was written when aliases and merges are resolved. */
class Written {
  readonly scalar: Pick<Scalar, 'value' | 'source' | 'type' | 'tag'>

  constructor({ value, source, type, tag }: Scalar) {
    this.scalar = { value, source, type, tag } as Written['scalar']
  }

  get isText(): boolean {
    const { value, type, tag } = this.scalar
    return typeof value === 'string' && (type !== 'PLAIN' || tag === 'tag:yaml.org,2002:str')
  }

  /** The value, with PyYAML's booleans if `asPyYaml`. */
  read(asPyYaml: boolean): unknown {
    const { value } = this.scalar
    return asPyYaml && typeof value === 'string' && !this.isText ? (booleanWord(value) ?? value) : value
  }

  /** The value for Python, in which a float stays one. */
  argument(asPyYaml: boolean): unknown {
    const { value, source = '', tag } = this.scalar
    const isFloat = tag === 'tag:yaml.org,2002:float' || /^(?!0x).*[.e]/i.test(source)
    if (tag === undefined && isZeroPadded(source)) return source
    if (typeof value === 'number') return isFloat ? floatOf(value) : value
    // PyYAML allows underscores in numbers.
    if (this.isText || !/^[+-]?\d+(_\d+)+(\.\d*)?$/.test(source)) return this.read(asPyYaml)
    const number = Number(source.replaceAll('_', ''))
    return isFloat ? floatOf(number) : number
  }
}

/** The values of `document`, which cannot be used afterwards except for its keys. */
export function valuesOf(document: Document): unknown {
  visit(document, {
    Scalar(place, scalar) {
      if (place !== 'key') scalar.value = new Written(scalar)
      else if (!['string', 'symbol'].includes(typeof scalar.value)) scalar.value = nameOfKey(new Written(scalar).argument(false))
    },
  })
  return settings(document.toJS({ maxAliasCount: -1 }), false)
}

function settings(value: unknown, asPyYaml: boolean): unknown {
  if (!isMap(value)) return withoutKinds(mapScalars(value, (one) => one.read(asPyYaml)))
  const isZoo = hasZooNames(value)
  const named = Object.fromEntries(Object.entries(value).map(([name, one]) => [withoutKinds(keyNamed(name)), one]))
  return mapValues(named, (one, name) => {
    const isPyYaml = asPyYaml || (isZoo && !SETTING_NAMES.includes(name))
    if (name === 'env_kwargs' && isMap(one)) return mapValues(one, keywordArgument)
    return /^(env|evalEnv)\./.test(name) && one instanceof Written ? assigned(one, isPyYaml) : settings(one, isPyYaml)
  })
}

/** The value of `env.NAME`. A list or tuple may stand in quotes there, as `--dry-run` prints it. */
function assigned(written: Written, asPyYaml: boolean): unknown {
  const { source } = written.scalar
  if (!written.isText && isRoundedInteger(source)) return source
  const value = written.argument(asPyYaml)
  return isMap(value) || (written.isText && isScalarText(value)) ? literalOf(value) : value
}

function keywordArgument(value: unknown): unknown {
  if (value instanceof Written) return value.isText ? assignedText(value.scalar.value, true) : assigned(value, true)
  return literalOf(mapScalars(value, (one) => one.argument(true)))
}

function mapScalars(value: unknown, read: (written: Written) => unknown): unknown {
  if (value instanceof Written) return read(value)
  if (Array.isArray(value)) return value.map((one) => mapScalars(one, read))
  return isMap(value) ? mapValues(value, (one) => mapScalars(one, read)) : value
}

function mapValues(map: object, change: (value: unknown, name: string) => unknown): object {
  return Object.fromEntries(Object.entries(map).map(([name, value]) => [name, change(value, name)]))
}
