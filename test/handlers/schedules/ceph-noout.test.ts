import { expect, test } from 'vitest';
import { cephNooutEnd } from '../../../handlers/schedules/ceph-noout.ts';
import type { Notice, ScheduleContext } from '../../../src/core/commands/schedule.ts';
import { formatStamp } from '../../../src/core/plans/plan.ts';
import { planContext } from '../../support/commands/call-command.ts';
import { access, around, grantEntry, granted } from '../../support/commands/fake-access.ts';
import { NOW } from '../../support/commands/fake-cluster-reader.ts';
import { withCeph } from '../ceph/with-ceph.ts';

test.each([
  ['stays before its end', 60_000, 0, []],
  ['is unset at its end', 0, 0, ['ceph unset']],
  ['is left to people while disks are down', 0, 2, ['Ceph noout NOT unset at its end on cluster off']],
])('noout %s', async (_name, leftMs, disksDown, expected) => {
  const value = { cluster: 'off', until: formatStamp(NOW + leftMs), by: 'alice', reason: '' };
  const kept = [{ ...grantEntry(granted()), shelf: 'ceph-noout', key: 'off', value }];
  const done: string[] = [];
  await cephNooutEnd.run({
    ...planContext(withCeph({ noout: true, disksDown }), around({ ...access(), kept })),
    cluster: 'off',
    recall: async () => undefined,
    remember: async () => {},
    requests: async () => [],
    requestCommand: async (command: string) => ({ request: done.push(command) }),
    postNotice: async ({ card }: Notice) => done.push(card.title),
  } as unknown as ScheduleContext);
  expect(done).toEqual(expected);
});
