import fc from 'fast-check';
import { expect, test } from 'vitest';
import { escapeEntitiesWithin, typedText } from '../../../adapters/slack/text.ts';
import { truncate, visibleLine } from '../../../src/core/text/untrusted.ts';
import { hostileTexts } from '../../support/fakes/sample-cards.ts';

test('escaping never cuts an entity and never exceeds its room', () => {
  fc.assert(
    fc.property(
      fc.string({ unit: fc.constantFrom('<', '&', 'a', '😀'), maxLength: 300 }),
      fc.integer({ min: 5, max: 200 }),
      (all, max) => {
        const out = escapeEntitiesWithin(all, max);
        expect(Buffer.byteLength(out)).toBeLessThanOrEqual(max);
        expect(out).toMatch(/^(?:[^<>&]|&(?:amp|lt|gt);)*$/);
      },
    ),
  );
});

test('a cut text fits, is the beginning of the whole and tears no character apart', () => {
  const all = fc
    .oneof(fc.constantFrom(...Object.values(hostileTexts)), fc.string({ unit: 'grapheme' }))
    .map(visibleLine);
  fc.assert(
    fc.property(all, fc.integer({ min: 1, max: 300 }), (text, max) => {
      const shown = truncate(text, max);
      expect(shown.length).toBeLessThanOrEqual(max);
      expect(shown.isWellFormed()).toBe(true);
      if (shown !== text) expect(text.startsWith(shown.slice(0, -1))).toBe(true);
    }),
  );
});

test('what people type arrives as they typed it, names by their id', () => {
  expect(typedText('ct list &lt;b&gt; &amp;lt;')).toBe('ct list <b> &lt;');
  expect(typedText('person:<@U1|alice> <#C2|ops> <!subteam^S1|sre>')).toBe('person:<@U1> <#C2> <!subteam^S1>');
  expect(typedText('hostname:<http://ovh1.example.org|ovh1.example.org>')).toBe('hostname:ovh1.example.org');
  expect(typedText('<https://x.example/a?b&amp;c>')).toBe('https://x.example/a?b&c');
});
