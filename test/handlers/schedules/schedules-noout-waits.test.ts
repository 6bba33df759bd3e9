import { expect, test } from 'vitest';
import { cephNooutEnd } from '../../../handlers/schedules/ceph-noout.ts';
import type { ScheduleContext } from '../../../src/core/commands/schedule.ts';
import { cephLock } from '../../../src/core/plans/lock-names.ts';
import { formatStamp } from '../../../src/core/plans/plan.ts';
import { planContext } from '../../support/commands/call-command.ts';
import { access, around, grantEntry, granted } from '../../support/commands/fake-access.ts';
import { NOW } from '../../support/commands/fake-cluster-reader.ts';
import { withCeph } from '../ceph/with-ceph.ts';

const MINUTE = 60_000;
const UNTIL = formatStamp(NOW - 60 * MINUTE);

const tried = (ago: number, until = UNTIL) => ({ recall: async () => ({ until, triedAt: NOW - ago }) });
const locked = (cluster: string) => ({ requests: async () => [{ plan: { locks: [cephLock(cluster)] } }] });

test.each<[string, object, boolean]>([
  ['stays by a clock in doubt', { clock: { now: () => NOW, check: { isInDoubt: () => true } } }, false],
  ['stays while a request works on its Ceph', locked('off'), false],
  ['is unset while a request works on another Ceph', locked('lab'), true],
  ['stays for half an hour after a try', tried(30 * MINUTE - 1), false],
  ['is unset half an hour after a try', tried(30 * MINUTE), true],
  ['is unset at once if that try was for an earlier end', tried(MINUTE, formatStamp(0)), true],
])('noout that is past its end %s', async (_, more, isUnset) => {
  const value = { cluster: 'off', until: UNTIL, by: 'alice', reason: '' };
  const kept = [{ ...grantEntry(granted()), shelf: 'ceph-noout', key: 'off', value }];
  const asked: string[] = [];
  const nothing = async () => undefined;
  await cephNooutEnd.run({
    ...planContext(withCeph({ noout: true, disksDown: 0 }), around({ ...access(), kept })),
    ...{ cluster: 'off', recall: nothing, remember: nothing, postNotice: nothing, requests: async () => [] },
    requestCommand: async (command: string) => ({ request: asked.push(command) }),
    ...more,
  } as unknown as ScheduleContext);
  expect(asked).toEqual(isUnset ? ['ceph unset'] : []);
});
