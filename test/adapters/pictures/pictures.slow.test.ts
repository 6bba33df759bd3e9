import { inflateSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { openPictures, pictureAsSvg } from '../../../adapters/pictures/index.ts';
import type { BackupCalendar } from '../../../src/core/chat/picture.ts';
import { cards, hostileTexts } from '../../support/fakes/sample-cards.ts';

/** Pictures as people get them. */

const calendar: BackupCalendar = cards.calendar.picture;

/** Colours of the dots, by how often; a PNG of eight bits and four channels, as the drawing is. */
function coloursOf(png: Uint8Array): { readonly width: number; readonly colours: ReadonlyMap<string, number> } {
  const bytes = Buffer.from(png);
  expect(bytes.subarray(1, 4).toString()).toBe('PNG');
  const [width, height] = [bytes.readUInt32BE(16), bytes.readUInt32BE(20)];
  const parts: Buffer[] = [];
  for (let at = 8; at < bytes.length; at += 12 + bytes.readUInt32BE(at))
    if (bytes.toString('latin1', at + 4, at + 8) === 'IDAT')
      parts.push(bytes.subarray(at + 8, at + 8 + bytes.readUInt32BE(at)));
  const raw = inflateSync(Buffer.concat(parts));
  const line = width * 4;
  const dots = Buffer.alloc(line * height);
  const colours = new Map<string, number>();
  for (let y = 0; y < height; y += 1)
    for (let x = 0; x < line; x += 1) {
      const [left, up, both] = [
        x < 4 ? 0 : dots[y * line + x - 4]!,
        y === 0 ? 0 : dots[(y - 1) * line + x]!,
        x < 4 || y === 0 ? 0 : dots[(y - 1) * line + x - 4]!,
      ];
      const guess = [0, left, up, (left + up) >> 1, paeth(left, up, both)][raw[y * (line + 1)]!]!;
      dots[y * line + x] = (raw[y * (line + 1) + 1 + x]! + guess) & 255;
    }
  for (let at = 0; at < dots.length; at += 4) {
    const colour = dots.toString('hex', at, at + 3);
    colours.set(colour, (colours.get(colour) ?? 0) + 1);
  }
  return { width, colours };
}

function paeth(left: number, up: number, both: number): number {
  const [a, b, c] = [Math.abs(up - both), Math.abs(left - both), Math.abs(left + up - 2 * both)];
  return a <= b && a <= c ? left : b <= c ? up : both;
}

test('a night that was fine and one that failed have their colours in the image, on a ground of its own', async () => {
  const { width, colours } = coloursOf(await openPictures()(calendar));
  expect(width).toBe(1200);
  const count = (colour: string) => colours.get(colour) ?? 0;
  expect(count('161b22')).toBeGreaterThan(100_000);
  // 58 nights are fine and 2 failed, each some hundred dots.
  expect(count('2bb58c')).toBeGreaterThan(20 * count('ff7a59'));
  expect(count('ff7a59')).toBeGreaterThan(500);
});

test.each(Object.entries(hostileTexts))('a name is text, whatever is in it: %s', (_, name) => {
  const source = pictureAsSvg({ ...calendar, rows: [{ name, nights: 'f' }] });
  const plain = pictureAsSvg({ ...calendar, rows: [{ name: 'x', nights: 'f' }] });
  const tags = (svg: string) => svg.match(/<[^>]*>/g)?.length;
  expect(tags(source)).toBe(tags(plain));
  expect(source).not.toMatch(/&(?!(amp|lt|gt|quot);)/);
});
