import { expect, test } from 'vitest';
import { loadedCopyWarnings } from '../../../../handlers/file/restore/copy-beside.ts';

test('a result repeats only the danger of a copy that a service would load', () => {
  expect(
    loadedCopyWarnings({
      risks: [
        { code: 'overwrites', says: 'a' },
        { code: 'copy-loaded', says: 'b' },
      ],
    }),
  ).toEqual(['b']);
});
