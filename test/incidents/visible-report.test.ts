import { expect, test } from 'vitest';
import { SEES_ALL, type Sight } from '../../src/core/sight.ts';
import { visibleReport } from '../../src/incidents/visible-report.ts';
import { ofGuest, reportParts } from '../../src/monitoring/detectors/systems/of-guest.ts';
import { report, trouble } from '../views/fake-systems.ts';

const withoutPayroll: Sight = { isLimited: true, hides: (vmid) => vmid === 104, hidden: new Map([[104, 'payroll']]) };

const others = Array.from({ length: 50 }, () => ofGuest(104, ['payroll', '50 %']));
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
  ...reportParts({
    lines: ['For everybody', ofGuest(104, 'payroll grows'), ofGuest(103, 'wiki grows')],
    unknown: [ofGuest(104, 'the agent of payroll does not answer')],
    recovery: [ofGuest(104, 'payroll has a copy')],
    table: { columns: ['Disk', 'Full'], rows: [['rpool', '99 %'], ofGuest(103, ['wiki', '20 %']), ...others] },
  }),
});

test('who may see only some guests learns neither the names nor the number of the others from a report', () => {
  const seen = visibleReport(space, withoutPayroll);
  expect(JSON.stringify(seen)).not.toMatch(/payroll|104|52|more/);
  expect(seen).toMatchObject({
    state: '1 problem',
    troubles: [{ title: 'Pool FULL: rpool', means: ['Guests cannot write.'], guests: { all: [{ vmid: 103 }] } }],
    lines: ['For everybody', 'wiki grows'],
  });
  expect(seen.table?.rows.map(([name]) => name)).toEqual(['rpool', 'wiki']);
});

test('who may see all guests gets the whole report', () => {
  const seen = visibleReport(space, SEES_ALL);
  expect(seen.lines).toEqual(['For everybody', 'payroll grows', 'wiki grows']);
  expect(seen.table?.rows.at(-1)).toEqual(['… 12 more', '']);
});

test('a number in the report of Ceph is not taken for a hidden guest', () => {
  const ceph = report({ lines: ['104 placement groups'] });
  expect(visibleReport(ceph, withoutPayroll)).toMatchObject({ state: 'OK, 6 disks', lines: ceph.lines });
});
