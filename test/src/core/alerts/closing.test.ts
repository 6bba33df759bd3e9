import { expect, test } from 'vitest';
import { isAboutPastEvent } from '../../../../src/core/alerts/closing.ts';
import { news, of } from '../../incidents/failover/failover-samples.ts';

test('a past event can be closed by hand, and a lasting state cannot', () => {
  const kinds = ['backup-aborted', 'backup-failed', 'storage-offline'] as const;
  expect(kinds.map((kind) => isAboutPastEvent(of(news({ kind }))))).toEqual([true, true, false]);
});
