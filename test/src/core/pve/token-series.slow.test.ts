import { expect, test } from 'vitest';
import { hasReadingTokenName, isSameTokenSeries } from '../../../../src/core/pve/token-series.ts';

test.each(['watch-2', 'watch-gen2', 'watch-2-gen3'])('%s is known as the name of a reading token', (name) => {
  expect(hasReadingTokenName(`bascule@pve!${name}`)).toBe(true);
});

test.each([
  ['bascule@pve!operate', true],
  ['bascule@pve!operate-gen3', true],
  ['bascule@pve!operate-2', false],
  ['bascule@pve!operate-2-gen2', false],
  ['bascule@pve!watch-gen2', false],
  ['root@pam!operate-gen2', false],
])('a task of %s counts as one of the bot with operate-gen2: %s', (who, isOurs) => {
  expect(isSameTokenSeries(who, 'bascule@pve!operate-gen2')).toBe(isOurs);
});
