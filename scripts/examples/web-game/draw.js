/** Paints one frame of Harvest. All lengths are in hundredths of the canvas. */
const canvas = document.querySelector('canvas')
const pen = canvas.getContext('2d')
pen.scale(canvas.width / 100, canvas.height / 100)

const RIM = 83
const sky = pen.createLinearGradient(0, 0, 0, 100)
sky.addColorStop(0, '#8ecdf0')
sky.addColorStop(0.8, '#ffe9c4')

export function draw({ basket, reach, grape, stone, timeLeft }) {
  box(sky, 0, 0, 100, 100)
  oval('#fff7dc', 78, 30, 8)
  oval('#b5d18b', 20, 92, 55, 24)
  oval('#94bf6e', 85, 96, 60, 22)
  box('#6da052', 0, 92, 100, 8)
  box('#fff7dc', 0, 98.5, 100 * timeLeft, 1.5)
  at(grape.x * 100, RIM * (1 - grape.height), drawGrapes)
  at(stone.x * 100, RIM * (1 - stone.height), drawStone)
  at(basket * 100, RIM, () => drawBasket(reach * 100))
  for (let x = 0; x <= 100; x += 10) oval('#2f6b3c', x - 4, 2, 7, 5.5, -0.4)
  for (let x = 0; x <= 100; x += 10) oval('#4a8f4a', x, 1, 6, 4, 0.5)
}

function drawGrapes() {
  oval('#4a8f4a', 1.5, -5, 2.4, 1.1, -0.5)
  for (const [row, count] of [3, 2, 1].entries()) {
    for (let i = 0; i < count; i++) {
      const x = (i - (count - 1) / 2) * 3
      oval('#6f35a5', x, row * 2.6 - 2.6, 1.75)
      oval('#b98be3', x - 0.5, row * 2.6 - 3.2, 0.5)
    }
  }
}

function drawStone() {
  oval('#565b66', 0, 0, 4, 3.2, 0.3)
  oval('#7d838f', -0.7, -0.8, 2.7, 1.8, 0.3)
}

function drawBasket(half) {
  oval('#0003', 0, 11, half, 1.3)
  box('#c68a45', 1 - half, 0, 2 * half - 2, 11, [0, 0, 5, 5])
  for (const y of [3.5, 6.5]) box('#a56c30', 1.5 - half, y, 2 * half - 3, 0.8)
  box('#8a5524', -half, -1, 2 * half, 2.4, 1.2)
}

function at(x, y, paint) {
  pen.save()
  pen.translate(x, y)
  paint()
  pen.restore()
}

function oval(colour, x, y, radiusX, radiusY = radiusX, rotation = 0) {
  pen.fillStyle = colour
  pen.beginPath()
  pen.ellipse(x, y, radiusX, radiusY, rotation, 0, 2 * Math.PI)
  pen.fill()
}

function box(colour, x, y, width, height, radii = 0) {
  pen.fillStyle = colour
  pen.beginPath()
  pen.roundRect(x, y, width, height, radii)
  pen.fill()
}
