import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import {
  canonicalJson,
  fillPlaceholders,
  formatStamp,
  type Json,
  parseStamp,
} from '../../../../src/core/plans/plan.ts';

const AT = Date.UTC(2026, 10, 21, 0, 31, 52, 999);

describe('holes', () => {
  const json = fc.jsonValue({ maxDepth: 3 }) as fc.Arbitrary<Json>;
  const filling = fc.record({
    run: fc.stringMatching(/^[a-z0-9]{8}$/),
    approvedAt: fc.integer({ min: 0, max: Date.UTC(2100, 0) }),
  });

  test('are filled alike every time, and a filled text has none left', () => {
    fc.assert(
      fc.property(json, filling, (value, one) => {
        const holed: Json = [value, { deep: ['{run} {stamp} {until:60} {expiry:60}'] }];
        const filled = fillPlaceholders(holed, one);
        expect(canonicalJson(filled)).toBe(canonicalJson(fillPlaceholders(holed, { ...one })));
        expect(canonicalJson(fillPlaceholders(filled, { run: 'other', approvedAt: 0 }))).toBe(canonicalJson(filled));
      }),
    );
  });

  test('tell the approval and the end of a lease to the second', () => {
    fc.assert(
      fc.property(filling, fc.integer({ min: 0, max: 90 * 86_400 }), (one, seconds) => {
        const second = Math.floor(one.approvedAt / 1000) * 1000;
        expect(parseStamp(fillPlaceholders('{stamp}', one))).toBe(second);
        const until = fillPlaceholders(`{until:${seconds}}`, one);
        expect(parseStamp(until)).toBe(second + seconds * 1000);
        expect(fillPlaceholders(`{expiry:${seconds}}`, one)).toBe(until.replace('T', ''));
      }),
    );
    expect(formatStamp(AT)).toBe('20261121T003152Z');
  });

  test('without an approval are filled by nobody', () => {
    for (const hole of ['{stamp}', '{until:1}', '{expiry:1}'])
      expect(() => fillPlaceholders([{ a: hole }] as Json, { run: 'r1' })).toThrow(RangeError);
    expect(fillPlaceholders('{run} {until:x}', { run: 'r1' })).toBe('r1 {until:x}');
  });
});
