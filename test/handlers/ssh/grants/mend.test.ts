import { expect, test } from 'vitest';
import { type AccessFinding, type AccessFindingKind, accessFinding } from '../../../../handlers/ssh/grants/compare.ts';
import { offersToMend } from '../../../../handlers/ssh/grants/mend.ts';
import { perhapsRevokedLines } from '../../../../handlers/ssh/grants/perhaps-revoked.ts';
import type { Json } from '../../../../src/core/basics/json.ts';
import { DAY, WEEK } from '../../../../src/core/basics/time-units.ts';
import type { Grant } from '../../../../src/core/store/kept-records.ts';
import { granted } from '../../../support/commands/fake-access.ts';
import { NOW } from '../../../support/commands/fake-cluster-reader.ts';
import { has } from '../../../support/commands/outcomes.ts';
import { scheduleOf, stampIn } from '../scenario.ts';

const finding = (kind: AccessFindingKind, grant: Partial<Grant> = {}) =>
  accessFinding(kind, 103, 'differs', { grant: granted(grant) });
const remove = { label: has('Alice'), command: 'ssh revoke', options: { person: 'alice', vmid: '103' } };
const again = {
  command: 'ssh grant',
  options: { person: 'alice', vmid: '103', for: '300min', sudo: 'no', jump: 'yes' },
};
test.each<[string, AccessFinding[], object[]]>([
  ['what is lost is granted again, once', [finding('lost'), finding('lost')], [again]],
  ['the terms stay', [finding('lost', { sudo: true, jump: undefined })], [{ options: { sudo: 'yes', jump: 'no' } }]],
  ['what is wrong can go either way', [finding('wrong')], [remove, again]],
  ['what has ended is removed', [finding('ended')], [remove]],
  ['access to a destroyed guest is removed', [finding('gone')], [remove]],
  [
    'an unknown line is removed by its holder',
    [{ ...accessFinding('unknown', 103, 'differs'), holder: 'zoe' }],
    [{ label: has('zoe') }],
  ],
  ['what is unread or has no holder gets none', [finding('unseen'), accessFinding('unknown', 103, 'differs')], []],
])('the buttons that mend a difference: %s', async (_sentence, findings, offers) => {
  expect(await offersToMend(findings, scheduleOf({}))).toMatchObject(offers);
});

test.each([
  [stampIn(30), DAY, '1min'],
  [stampIn(WEEK), 30 * DAY, '10080min'],
  [stampIn(WEEK + 1), 30 * DAY, '7d'],
  [undefined, 30 * DAY, '30d'],
  [undefined, Number.POSITIVE_INFINITY, 'never'],
])(
  'the buttons that mend a difference: access until %s, where %s s are allowed, is offered for %s',
  async (until, longest, expires) => {
    expect(await offersToMend([finding('lost', { until })], scheduleOf({ config: { longest } }))).toMatchObject([
      { options: { for: expires } },
    ]);
  },
);

const seenIntact = (after: number, account = '103/alice-hub') => ({ intact: { after, keys: [account] } });
test.each<[string, AccessFinding, Json, object[], number]>([
  ['lost keys may have been revoked', finding('lost'), null, [remove], 1],
  ['other terms may have been granted', finding('wrong'), null, [remove], 1],
  ['unread keys prove nothing', finding('unseen'), null, [], 0],
  ['a later grant is trusted', finding('lost', { from: stampIn(0) }), null, [again], 0],
  ['a grant that was seen intact since is trusted', finding('lost'), seenIntact(NOW), [again], 0],
  ['having seen another grant does not count', finding('lost'), seenIntact(NOW, '103/bob'), [remove], 1],
  ['having seen it after an earlier gap does not count', finding('lost'), seenIntact(NOW - 1), [remove], 1],
])(
  'the buttons that mend a difference: after a gap in the store, %s',
  async (_sentence, found, memory, offers, warnings) => {
    const context = scheduleOf({ gapUntil: NOW }, memory);
    expect(await offersToMend([found], context)).toMatchObject(offers);
    expect(await perhapsRevokedLines([found], context)).toHaveLength(warnings);
  },
);
