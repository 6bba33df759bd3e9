import { expect, test } from 'vitest';
import { BACKUP_FAILED } from '../../../../src/core/text/common-words.ts';
import { news, open } from '../news-world.ts';

test('fifty failed backups are one card with a table', async () => {
  const { world, take, cards } = await open();
  await take(
    ...Array.from({ length: 50 }, (_, n) =>
      news({
        incident: `backup/${100 + n}`,
        guest: { vmid: 100 + n },
        text: `${BACKUP_FAILED}: ${100 + n}`,
        facts: { error: 'No space left on device' },
      }),
    ),
  );
  await world.oscar.seesAlert('backup-failed', '100, 101 and 48 more', 'No space left on device', '… 10 more');
  expect(cards()).toHaveLength(1);
});
