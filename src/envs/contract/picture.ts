/**
 * An environment's rendering as a small list of shapes in its own units, with x to the right and y up. Later shapes are painted on top. A
 * web page can draw the list as SVG or on a canvas; `rasterise` turns it into pixels.
 */

/** An RGB colour as one integer, 0xrrggbb. */
export type Colour = number

export type Shape =
  | { readonly kind: 'polygon'; readonly points: readonly (readonly [x: number, y: number])[]; readonly colour: Colour }
  | { readonly kind: 'circle'; readonly x: number; readonly y: number; readonly radius: number; readonly colour: Colour }
  /** A polyline. `width` is in the picture's units. */
  | {
      readonly kind: 'line'
      readonly points: readonly (readonly [x: number, y: number])[]
      readonly width: number
      readonly colour: Colour
    }
  | PixelShape

/** A bitmap, stretched over a rectangle. */
export interface PixelShape {
  readonly kind: 'pixels'
  readonly left: number
  readonly right: number
  readonly bottom: number
  readonly top: number
  readonly width: number
  readonly height: number
  /** RGB bytes [height, width, 3], top row first. When sent to a web page, the same image as a base64 PNG. */
  readonly rgb: Uint8Array | string
}

export interface Picture {
  /** The left edge of the visible part of the world. `right`, `bottom` and `top` are the other edges. */
  readonly left: number
  readonly right: number
  readonly bottom: number
  readonly top: number
  readonly background: Colour
  readonly shapes: readonly Shape[]
}

/** Wraps a bitmap as a picture whose unit is one pixel. */
export function pixelPicture(width: number, height: number, rgb: Uint8Array): Picture {
  const edges = { left: 0, right: width, bottom: 0, top: height }
  return { ...edges, background: 0, shapes: [{ kind: 'pixels', ...edges, width, height, rgb }] }
}

/** Widens or heightens the visible area so that the picture is undistorted in a frame `aspect` times as wide as it is high. */
export function withAspect(picture: Picture, aspect: number): Picture {
  const { left, right, bottom, top } = picture
  const width = Math.max(right - left, (top - bottom) * aspect)
  const [x, y] = [(width - (right - left)) / 2, (width / aspect - (top - bottom)) / 2]
  return { ...picture, left: left - x, right: right + x, bottom: bottom - y, top: top + y }
}

/** An axis-parallel rectangle. */
export function box(left: number, bottom: number, right: number, top: number, colour: Colour): Shape {
  return {
    kind: 'polygon',
    points: [
      [left, bottom],
      [right, bottom],
      [right, top],
      [left, top],
    ],
    colour,
  }
}
