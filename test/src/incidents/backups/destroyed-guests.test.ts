import { expect, test } from 'vitest';
import { excludeDestroyedOffers } from '../../../../src/incidents/backups/destroyed-guests.ts';

test.each([
  ['edit-backup-job', "unable to find VM '136'", [{ vmid: '136' }]],
  ['edit-backup-job', 'no space left', []],
  ['wait', "unable to find VM '136'", []],
])('with the advice %s and the error “%s”, an alert offers to exclude %j', (id, error, offered) => {
  const news = { advice: { id }, guests: [{ vmid: 136, result: 'failed', error }] };
  expect(excludeDestroyedOffers([news as never]).map(({ options }) => options)).toEqual(offered);
});
