import { expect, test } from 'vitest';
import { selftestStepsAt } from '../../../src/selftest/progress.ts';

test.each([
  [{}, 'snapshot file replicate migrate backup restore'],
  [{ snapshotBlocksMove: true }, 'migrate snapshot file replicate backup restore'],
  [{ snapshotBlocksMove: true, fileFromBackup: true }, 'snapshot replicate migrate backup restore file'],
])('at a site with %j, the steps after SSH access are: %s', (site, order) => {
  expect(selftestStepsAt(site).join(' ')).toBe(`create grant revoke ${order}`);
});
