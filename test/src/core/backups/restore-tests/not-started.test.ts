import { expect, test } from 'vitest';
import { whyStoredTestWasNotStarted } from '../../../../../src/core/backups/restore-tests/not-started.ts';

test.each([
  [{ node: 'pve2', tied: ['hookscript', 'usb0'] }, 'the copy would share the hook script, usb0 with the original'],
  [{ node: 'pve2', tied: ['hookscript'], lacksMemory: true }, 'pve2 has too little free memory'],
  [{ node: 'pve2', tied: [] }, 'its program needs a user or working folder that only root can restore'],
  [{ node: 'pve2' }, undefined],
])('a test with the intent %j was not started because: %s', (intent, why) => {
  expect(whyStoredTestWasNotStarted(intent)).toBe(why);
});
