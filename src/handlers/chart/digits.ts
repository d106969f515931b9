/** A stroke font for the numbers and times on a chart's axes. Any other text belongs in the message. */

import type { Canvas, Pen, Point } from "./canvas.ts";

/** Glyphs are 10 units high, and y points down. Angles are in degrees, clockwise from the right. */
function arc([x, y]: Point, [rx, ry]: Point, from: number, to: number): readonly Point[] {
  const steps = Math.ceil(Math.abs(to - from) / 15);
  return Array.from({ length: steps + 1 }, (_, i) => {
    const angle = ((from + ((to - from) * i) / steps) * Math.PI) / 180;
    return [x + rx * Math.cos(angle), y + ry * Math.sin(angle)];
  });
}

/** Takes the coordinates in pairs. */
function line(...xy: readonly number[]): readonly Point[] {
  return xy.flatMap((x, i): Point[] => (i % 2 === 0 ? [[x, xy[i + 1] ?? 0]] : []));
}

type Glyph = readonly [width: number, ...strokes: (readonly Point[])[]];

const SIX = [arc([2.9, 6.9], [2.9, 3.1], 0, 360), arc([3.5, 6], [3.5, 6], 172, 292)];

const GLYPHS: Readonly<Record<string, Glyph>> = {
  0: [5.8, arc([2.9, 5], [2.9, 5], 0, 360)],
  1: [5.8, line(1, 1.8, 3.6, 0, 3.6, 10)],
  2: [5.8, [...arc([2.8, 2.7], [2.7, 2.7], 195, 400), ...line(0.1, 10, 5.7, 10)]],
  3: [5.8, arc([2.7, 2.4], [2.6, 2.4], 205, 450), arc([2.7, 7.4], [2.9, 2.6], 270, 520)],
  4: [5.8, line(4.5, 10, 4.5, 0, -0.2, 7.2, 6, 7.2)],
  5: [5.8, [...line(5.2, 0, 1, 0), ...arc([2.7, 6.8], [3, 3.2], 225, 510)]],
  6: [5.8, ...SIX],
  7: [5.8, line(0, 0, 5.7, 0, 1.7, 10)],
  8: [5.8, arc([2.9, 2.35], [2.5, 2.35], 0, 360), arc([2.9, 7.35], [2.9, 2.65], 0, 360)],
  9: [5.8, ...SIX.map((stroke) => stroke.map(([x, y]): Point => [5.8 - x, 10 - y]))],
  ".": [0.8, arc([0.4, 9.7], [0.3, 0.3], 0, 360)],
  ":": [0.8, ...[3.6, 9.2].map((y) => arc([0.4, y], [0.3, 0.3], 0, 360))],
  "-": [3.6, line(0, 5.6, 3.6, 5.6)],
  e: [5.4, [...line(0, 6.5), ...arc([2.7, 6.5], [2.7, 3.5], 360, 40)]],
  k: [5, line(0.3, 0, 0.3, 10), line(4.6, 3.2, 0.3, 7.3), line(2, 5.9, 5, 10)],
  M: [8.4, line(0, 10, 0, 0, 4.2, 9, 8.4, 0, 8.4, 10)],
  G: [8, [...arc([4.3, 5], [4.3, 5], 315, 35), ...line(7.8, 5.4, 4.6, 5.4)]],
  T: [7, line(0, 0, 7, 0), line(3.5, 0, 3.5, 10)],
};

const SPACING = 2.5;
/** Pixels per unit. A phone shows the chart at less than half its size. */
const SCALE = 2.3;

const glyphsOf = (text: string): readonly Glyph[] =>
  [...text].map((character) => GLYPHS[character] ?? [0]);

export function textWidth(text: string): number {
  return SCALE * glyphsOf(text).reduce((sum, [width]) => sum + width + SPACING, -SPACING);
}

/** Draws a text whose left edge is centred on the point. */
export function drawText(canvas: Canvas, text: string, [left, middle]: Point, pen: Pen): void {
  let offset = 0;
  for (const [width, ...strokes] of glyphsOf(text)) {
    const place = ([x, y]: Point): Point => [left + SCALE * (offset + x), middle + SCALE * (y - 5)];
    for (const stroke of strokes) canvas.stroke(stroke.map(place), pen);
    offset += width + SPACING;
  }
}
