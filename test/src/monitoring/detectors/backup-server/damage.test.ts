import { expect, test } from 'vitest';
import { failedBackupsIn } from '../../../../../src/monitoring/detectors/backup-server/damage.ts';

test('an unknown result of a verification does not clear a backup', () => {
  const rows = ['ok', 'partial'].map((state) => ({
    'backup-type': 'ct',
    'backup-id': '103',
    'backup-time': 1_795_221_000,
    verification: { state, upid: state },
  }));
  expect(failedBackupsIn('', rows)).toMatchObject([{ upid: 'partial' }]);
});
