import { describe, expect, test } from 'vitest';
import { translateShellHabit } from '../../../handlers/shell-habits.ts';
import type { Card } from '../../../src/core/chat/card.ts';
import { cardTextAsString } from '../../../src/core/text/card-text.ts';
import { answerOf, commandNamed, parse } from '../../support/commands/call-command.ts';
import { fourNodes } from '../../support/commands/fake-cluster-reader.ts';
import { report, seeing, trouble } from '../../support/commands/fake-systems.ts';
import { show } from './sample-reports.ts';

const linesOf = ({ lines = [] }: Card) => lines.map(cardTextAsString);

describe('system show', () => {
  test('says what is wrong, since when, what that means and what to do, and how old that is', async () => {
    const card = await show(
      'ceph',
      seeing([
        report({
          troubles: [trouble({ next: { id: 'look', says: 'check the disk.', needs: [], shell: ['ceph osd tree'] } })],
        }),
      ]),
    );
    expect(linesOf(card).join('\n')).toMatch(/^Ceph disk DOWN: osd.1, since \d\d:\d\d CET\nSome data.*\nNext: check/);
    expect(card).toMatchObject({ code: ['ceph osd tree'], footer: 'Ceph checked 20 s ago' });
    expect(card.details?.at(-1)).toMatch(/systems.ignore.*ceph\/osd.1$/);
  });

  test('has no tick for a flaw that is no alert, while the list of systems keeps its own', async () => {
    const around = seeing([report({ flaw: 'certificate for ANOTHER NAME' })]);
    expect(await show('ceph', around)).toMatchObject({
      title: 'Ceph, certificate for ANOTHER NAME: cluster off',
      tone: 'warning',
    });
    expect(await answerOf('system list', {}, fourNodes(), around)).toMatchObject({ tone: 'good' });
  });

  test('takes the words that people have for a system, and refuses others', () => {
    const read = (system: string) => parse(commandNamed('system show'), { system });
    expect(['ZFS', 'k8s', 'iSCSI', 'bond', 'WireGuard'].map(read)).toEqual(
      ['storage', 'kubernetes', 'san', 'network', 'vpn'].map((system) => ({ system })),
    );
    expect(() => read('constructor')).toThrow('system is one of ceph');
    expect(translateShellHabit(['sudo', 'ceph', '-s'])).toEqual({ text: 'system show system:ceph' });
  });

  test('neither names nor counts guests that the asker may not see', async () => {
    const guests = {
      says: 'Disks on it',
      all: [
        { vmid: 103, name: 'nutrition' },
        { vmid: 117, name: 'wiki' },
      ],
    };
    const around = seeing([report({ troubles: [trouble({ guests }), trouble({ guests })] })]);
    const card = await show('ceph', { ...around, sees: (vmid) => vmid === 117 });
    expect(card.lines).toContain('Disks on it: 117 wiki.');
    expect(JSON.stringify(card)).not.toContain('nutrition');
  });

  test('stays short with 500 troubles, the gravest on top', async () => {
    const troubles = [
      ...Array.from({ length: 499 }, () => trouble()),
      trouble({ severity: 'critical', title: 'LOST' }),
    ];
    const card = await show('ceph', seeing([report({ troubles })]));
    expect(linesOf(card)[0]).toMatch(/^LOST/);
    expect(linesOf(card).at(-1)).toContain('494 more problems');
    expect(JSON.stringify(card).length).toBeLessThan(2000);
  });

  test('shows pools and shares together, each with its rows', async () => {
    const of = (title: string, row: string) =>
      report({ system: 'storage', title, table: { columns: ['Name'], rows: [[row]] } });
    const card = await show('nfs', seeing([of('Shares', 'nas'), of('ZFS', 'tank')]));
    expect(card.table?.rows).toEqual([['nas']]);
    expect(card.lines).toContain('Name tank');
  });

  test('is titled by the whole system while all its parts are OK, and otherwise by the worst', async () => {
    const shares = report({ system: 'storage', title: 'Shares', state: 'OK, 1 share' });
    const pools = report({ system: 'storage', title: 'ZFS', state: 'OK, 2 pools' });
    const card = await show('zpool', seeing([shares, pools]));
    expect([card.title, ...linesOf(card)]).toEqual([
      'Storage OK: cluster off',
      'Shares: OK, 1 share',
      'ZFS: OK, 2 pools',
    ]);
    const broken = { ...pools, state: '1 pool DEGRADED', troubles: [trouble()] };
    expect((await show('zpool', seeing([shares, broken]))).title).toBe('ZFS, 1 pool DEGRADED: cluster off');
  });

  test('says what it takes to find a system, unless the config ignores it', async () => {
    expect(linesOf(await show('k8s', seeing([])))[0]).toContain('read-only token');
    expect(linesOf(await show('vpn', seeing([], ['vpn'])))).toEqual(['The config has vpn in systems.ignore.']);
  });
});

test('only the asker sees the reply of system show, since it contains addresses', () => {
  expect(commandNamed('system show')).toMatchObject({ private: true });
});
