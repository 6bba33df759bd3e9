import { expect, test } from 'vitest';
import { type GuestVisibility, SEES_ALL } from '../../src/core/guest-visibility.ts';
import { visibleSystemReport } from '../../src/incidents/visible-system-report.ts';
import { markForGuest, splitGuestMarks } from '../../src/monitoring/systems/guest-marks.ts';
import { report, trouble } from '../support/views/fake-systems.ts';

const withoutPayroll: GuestVisibility = {
  isLimited: true,
  hides: (vmid) => vmid === 104,
  hidden: new Map([[104, 'payroll']]),
};

const others = Array.from({ length: 50 }, () => markForGuest(104, ['payroll', '50 %']));
const space = report({
  system: 'space',
  state: '2 of 52 disks FULL',
  troubles: [
    trouble({ title: 'Disk FULL: payroll', guest: { vmid: 104 } }),
    trouble({
      title: 'Pool FULL: rpool',
      means: ['Guests cannot write.', 'Largest: 104 payroll 80 GiB'],
      guests: { says: 'On it', all: [{ vmid: 103 }, { vmid: 104, name: 'payroll' }] },
    }),
  ],
  advice: [{ key: 'space/x', says: 'payroll has no agent', next: 'install it.', vmid: 104 }],
  ...splitGuestMarks({
    lines: ['For everybody', markForGuest(104, 'payroll grows'), markForGuest(103, 'wiki grows')],
    unknown: [markForGuest(104, 'the agent of payroll does not answer')],
    recovery: [markForGuest(104, 'payroll has a copy')],
    table: { columns: ['Disk', 'Full'], rows: [['rpool', '99 %'], markForGuest(103, ['wiki', '20 %']), ...others] },
  }),
});

test('who may see only some guests learns neither the names nor the number of the others from a report', () => {
  const seen = visibleSystemReport(space, withoutPayroll);
  expect(JSON.stringify(seen)).not.toMatch(/payroll|104|52|more/);
  expect(seen).toMatchObject({
    state: '1 problem',
    troubles: [{ title: 'Pool FULL: rpool', means: ['Guests cannot write.'], guests: { all: [{ vmid: 103 }] } }],
    lines: ['For everybody', 'wiki grows'],
  });
  expect(seen.table?.rows.map(([name]) => name)).toEqual(['rpool', 'wiki']);
});

test('who may see all guests gets the whole report', () => {
  const seen = visibleSystemReport(space, SEES_ALL);
  expect(seen.lines).toEqual(['For everybody', 'payroll grows', 'wiki grows']);
  expect(seen.table?.rows.at(-1)).toEqual(['… 12 more', '']);
});

test('a number in the report of Ceph is not taken for a hidden guest', () => {
  const ceph = report({ lines: ['104 placement groups'] });
  expect(visibleSystemReport(ceph, withoutPayroll)).toMatchObject({ state: 'OK, 6 disks', lines: ceph.lines });
});
