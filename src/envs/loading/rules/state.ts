/** Reads from an environment's code which of its members change in episodes, as opposed to constants such as a mass. */
import { membersOf, sourceOf } from './reach.ts'

const NAME = String.raw`#?[\w$]+`
const PLACE = String.raw`${NAME}(?:\??\.${NAME}|\[[^\]\n]*\])*`
const ASSIGNS = String.raw`\s*(?:(?:[-+*/%|&^?]|\*\*|\|\||&&|\?\?)?=(?![=>])|\+\+|--|\.(?:set|fill|push|pop|shift|unshift|splice|add|delete|clear)\()`
/** Each match has the places that a statement changes, such as `this.state[0]`, or `[day, hour]` in a destructuring assignment. */
const CHANGES = new RegExp(String.raw`(?<![\w$.#])(${PLACE})${ASSIGNS}|(?:\+\+|--)(${PLACE})|(?<![\w$\])])\[([^\]=]*)\]\s*=(?![=>])`, 'g')

export class StateNames {
  /** The properties and private fields that `step` and `reset` change, and the variables around those methods that they change. */
  readonly #properties = new Set<string>()
  readonly #variables = new Set<string>()

  /** `objects` are an environment and its parts, whose methods `step` and `reset` may call. */
  constructor(objects: readonly object[]) {
    for (const source of sourcesFrom(objects, ['step', 'reset'])) {
      const locals = new Set(source.match(/\b(?:const|let|var)\s+(?:[[{][^=]*|[\w$]+)/g)?.flatMap((one) => one.match(/[\w$]+/g) ?? []))
      for (const [, ...places] of source.matchAll(CHANGES))
        for (const place of places.join().split(',')) {
          const [first = '', ...rest] = place.replace(/\[[^\]]*\]|[?\s]/g, '').split('.')
          if (first !== 'this' && first !== '' && !locals.has(first)) this.#variables.add(first)
          for (const name of rest) this.#properties.add(name)
        }
    }
  }

  hasProperty(name: string): boolean {
    return this.#properties.has(name)
  }

  /** Whether a method or getter of `object` names state that no accessor can watch: a private field, or a variable of a closure. */
  readsHidden(object: object, name: string): boolean {
    return sourcesFrom([object], [name]).some((source) =>
      (source.match(/\.?#?[\w$]+/g) ?? []).some((word) =>
        word.startsWith('.#') ? this.hasProperty(word.slice(1)) : this.#variables.has(word),
      ),
    )
  }
}

/** The code of the methods `names`, and of the methods that they name in turn. */
function sourcesFrom(objects: readonly object[], names: readonly string[]): string[] {
  const [all, due, sources] = [objects.map(membersOf), new Set(names), [] as string[]]
  for (const name of due) {
    const found = name.startsWith('#')
      ? objects.map((object) => privateMethod(sourceOf(object.constructor), name))
      : all.map((members) => sourceOf(members.get(name)?.value ?? members.get(name)?.get))
    for (const source of found.filter(Boolean)) {
      sources.push(source)
      for (const [called] of source.matchAll(/(?<=\.)#?[\w$]+/g)) due.add(called)
    }
  }
  return sources
}

/** The text of a private method, which only its class's source shows: from its name to the brace that closes its body. */
function privateMethod(ofClass: string, name: string): string {
  const head = new RegExp(String.raw`(?<!\.)${name.replaceAll('$', '\\$')}\s*\([^)]*\)\s*\{`).exec(ofClass)
  if (head === null) return ''
  let end = head.index + head[0].length
  for (let depth = 1; depth > 0 && end < ofClass.length; end++) depth += Number(ofClass[end] === '{') - Number(ofClass[end] === '}')
  return ofClass.slice(head.index, end)
}
