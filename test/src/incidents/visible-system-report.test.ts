import { expect, test } from 'vitest';
import { worded } from '../../../src/core/alerts/advice.ts';
import { readStoredReport } from '../../../src/core/alerts/stored-news.ts';
import { type GuestVisibility, SEES_ALL } from '../../../src/core/people/guest-visibility.ts';
import { cardText } from '../../../src/core/text/card-text.ts';
import { guestPart, quoted } from '../../../src/core/text/parts.ts';
import { visibleSystemReport } from '../../../src/incidents/visible-system-report.ts';
import { asRead, report, trouble } from '../../support/commands/fake-systems.ts';

const withoutPayroll: GuestVisibility = {
  isLimited: true,
  hides: (vmid) => vmid === 104,
  hidden: new Map([[104, 'payroll']]),
};

const about = (vmid: number, says: string) => [guestPart({ vmid }, says)];
const space = report({
  system: 'space',
  state: '2 of 52 disks FULL',
  troubles: [
    trouble({ title: 'Disk FULL: payroll', guest: { vmid: 104 } }),
    trouble({
      title: 'Pool FULL: rpool',
      means: ['Guests cannot write.', about(104, 'Largest: 104 payroll 80 GiB')],
      guests: { says: 'On it', all: [{ vmid: 103 }, { vmid: 104, name: 'payroll' }] },
    }),
  ],
  advice: [{ key: 'space/x', says: 'payroll has no agent', next: 'install it.', vmid: 104 }],
  lines: ['For everybody', about(104, 'payroll grows'), about(103, 'wiki grows')],
  unknown: [about(104, 'the agent of payroll does not answer'), cardText`Mounts: ${quoted('subvol-104-disk-0 hangs')}`],
  table: {
    columns: ['Disk', 'Full'],
    rows: [
      ['rpool', '99 %'],
      [about(103, 'wiki'), '20 %'],
      [about(104, 'payroll'), '50 %'],
    ],
  },
});

test('who may see only some guests learns neither the names nor the number of the others from a report', () => {
  const seen = asRead(visibleSystemReport(space, withoutPayroll));
  expect(JSON.stringify(seen)).not.toMatch(/payroll|104|52/);
  expect(seen).toMatchObject({
    state: '1 problem',
    troubles: [{ title: 'Pool FULL: rpool', means: ['Guests cannot write.'], guests: { all: [{ vmid: 103 }] } }],
    lines: ['For everybody', 'wiki grows'],
    unknown: ['Mounts: (hidden)'],
  });
  expect(seen.table?.rows.map(([name]) => name)).toEqual(['rpool', 'wiki']);
});

test('who may see all guests gets the whole report', () => {
  const seen = asRead(visibleSystemReport(space, SEES_ALL));
  expect(seen.lines).toEqual(['For everybody', 'payroll grows', 'wiki grows']);
  expect(seen.table?.rows.at(-1)).toEqual(['payroll', '50 %']);
});

test('a number in the report of Ceph is not taken for a hidden guest', () => {
  const ceph = report({ lines: ['104 placement groups'] });
  expect(visibleSystemReport(ceph, withoutPayroll)).toMatchObject({ state: 'OK, 6 disks', lines: ceph.lines });
});

test('a report that an earlier release stored keeps its advice, and shows no hidden guest', () => {
  const full = { ...trouble(), means: ['Largest guests: 104 payroll'], next: 'free space.', commands: ['df'] };
  const stored = JSON.stringify({ ...report(), troubles: [full], lines: ['payroll grows'], marks: { lines: [104] } });
  const seen = visibleSystemReport(readStoredReport(JSON.parse(stored)), withoutPayroll);
  expect(JSON.stringify(seen)).not.toContain('payroll');
  expect(worded('Full', [], seen.troubles[0]?.next).text).toBe('Full\nNext: free space.\ndf');
});
