import { truncate, visibleLine } from '../../src/core/text/untrusted.ts';

/**
 * All pictures bring their own dark background, so that they read alike in a light and in a dark chat, and are as wide
 * as a phone. Each meaning has a shape as well as a colour, and the colours differ in lightness.
 */

export const WIDTH = 400;
export const MARGIN = 8;

export const INK = {
  ground: '#161b22',
  text: '#f0f3f6',
  quiet: '#a5b0bd',
  line: '#3b4552',
  good: '#2bb58c',
  warning: '#f2c14e',
  bad: '#ff7a59',
} as const;

/** A drawing is a list of SVG elements, without the background. */
export interface Drawing {
  readonly height: number;
  readonly parts: readonly string[];
}

export const svgDocument = ({ height, parts }: Drawing): string =>
  `<svg xmlns="http://www.w3.org/2000/svg" width="${WIDTH}" height="${height}" font-family="Atkinson Hyperlegible">` +
  `<rect width="${WIDTH}" height="${height}" rx="6" fill="${INK.ground}"/>${parts.join('')}</svg>`;

interface TextOptions {
  readonly size?: number;
  readonly ink?: string;
  readonly anchor?: 'start' | 'middle' | 'end';
  /** A text of more characters than this is cut, and ends with `…`. */
  readonly most?: number;
}

/** `y` is the position of the baseline. */
export function svgText(x: number, y: number, content: string, options: TextOptions = {}): string {
  const { size = 12, ink = INK.text, anchor = 'start', most = 80 } = options;
  const at = `x="${roundCoordinate(x)}" y="${roundCoordinate(y)}" font-size="${size}" fill="${ink}" text-anchor="${anchor}"`;
  return `<text ${at}>${escapeXml(truncate(visibleLine(content), most))}</text>`;
}

function escapeXml(value: string): string {
  return value.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;').replaceAll('"', '&quot;');
}

export const svgRect = (x: number, y: number, width: number, height: number, fill: string, attributes = ''): string =>
  `<rect x="${roundCoordinate(x)}" y="${roundCoordinate(y)}" width="${roundCoordinate(width)}" height="${roundCoordinate(height)}" fill="${fill}"${attributes}/>`;

export const svgPath = (d: string, attributes: string): string => `<path d="${d}" ${attributes}/>`;

export const roundCoordinate = (value: number): number => Math.round(value * 100) / 100;
