import { expect, test } from 'vitest';
import type { SetAside } from '../../../../src/core/store/set-aside.ts';
import { keeping, setAside } from '../../../support/commands/set-aside.ts';
import {
  CONTAINER,
  DIGEST,
  type Outage,
  outcomeOf,
  RESTORED,
  ROOTFS,
  recovering,
  SECONDS,
  stepOf,
} from './lost-guest.ts';

const OLD = 'b'.repeat(40);
const SECOND_DISK = 'local-zfs:subvol-117-disk-1';

/** An earlier outage has left its disks on ovh4, five hours after the backup. */
function afterFirstOutage(
  record: Partial<SetAside> = {},
  file: object | null = {},
  options: Outage['options'] = {},
): Outage {
  const aside = setAside({
    vmid: 117,
    name: 'wiki',
    node: 'ovh4',
    digest: OLD,
    volumes: [ROOTFS],
    until: SECONDS - 5 * 3600,
    ...record,
  });
  const kept = file ? [{ file: '117.conf.kept-1', digest: OLD, config: { ...CONTAINER, ...file } }] : [];
  return {
    options,
    arrange: (world) => (world.disksOn = { 117: ['ovh4'] }),
    around: { kept: keeping([aside]) },
    program: { lostGuest: async () => ({ quorate: true, member: false, config: CONTAINER, digest: DIGEST, kept }) },
  };
}

test.each([
  ['newer than the backup are a danger, and are offered', {}, [{ vmid: '117', target: 'ovh4', seen: '' }]],
  ['older than the backup are not', { until: SECONDS - 11 * 3600 }, []],
  ['that are gone are not', { volumes: [SECOND_DISK] }, []],
  ['of a VM with that number are not', { type: 'qemu' } as const, []],
])('kept disks %s', async (_, record, expected) => {
  const { risks } = await recovering(afterFirstOutage(record));
  expect(risks.flatMap(({ offers = [] }) => offers.map(({ options }) => options))).toEqual(expected);
});

const there = { target: 'ovh4' };

// biome-ignore format: this is a table
test.each<[string, Outage, string]>([
  ['starts the guest from them', afterFirstOutage({}, {}, there), 'hold,aside,swap,keep,forget,contents,start'],
  ['restores a backup that is newer', afterFirstOutage({ until: 1 }, {}, there), RESTORED],
  ['restores the backup that from: names', afterFirstOutage({}, {}, { ...there, from: 'latest' }), RESTORED],
  ['needs their config', afterFirstOutage({}, null, there), 'no longer their configuration'],
  ['needs all of them', afterFirstOutage({ volumes: [ROOTFS, SECOND_DISK] }, { mp0: `${SECOND_DISK},mp=/a` }, there), 'no longer has all'],
  ['takes none of an earlier guest', afterFirstOutage({ name: 'other' }, { net0: 'name=eth0,hwaddr=BC:24:11:00:00:01' }, there), 'an earlier guest'],
])('naming the node that keeps disks %s', async (_, outage, expected) => {
  expect(await outcomeOf(outage)).toContain(expected);
});

test('the present config is set aside while its node is off, and the kept one takes its place', async () => {
  const plan = await recovering(afterFirstOutage({}, {}, there));
  expect(stepOf(plan, 'aside')).toMatchObject({
    call: { args: { from: 'ovh2', aside: DIGEST } },
    whileOff: { node: 'ovh2' },
  });
  expect(stepOf(plan, 'swap')?.call).toMatchObject({ node: 'ovh4', args: { to: 'ovh4', aside: OLD } });
  expect(stepOf(plan, 'start')).toMatchObject({ whileOff: { node: 'ovh2' } });
});

test.each([
  ['is an only copy if the kept config lacks it', {}, [SECOND_DISK]],
  ['is none if that has it too', { mp0: 'local-zfs:subvol-117-disk-5,mp=/new,backup=1' }, []],
])('a disk that the guest leaves on the failed node %s', async (_, old, unsaved) => {
  const outage = afterFirstOutage({}, old, there);
  const config = { ...CONTAINER, mp0: `${SECOND_DISK},mp=/new,backup=1` };
  const lostGuest = async () => ({ ...(await outage.program!.lostGuest!('ovh4', {} as never)), config });
  const plan = await recovering({ ...outage, program: { lostGuest } });
  expect(stepOf(plan, 'contents')?.call).toMatchObject({ value: { unsaved } });
});
