import { expect, test } from 'vitest';
import { linesToRestore } from '../../../../handlers/guest/recover/by-hand.ts';

const RESTORE = { vmid: 101, type: 'lxc', from: 'pve2', to: 'pve1', jobs: ['101-0'], storage: 'tank' } as const;

test('the lines read the backup before they change anything, and take a guest from HA before its config', () => {
  expect(linesToRestore({ ...RESTORE, backup: { storage: 'nas' }, isManaged: true, configOn: '*' })).toEqual([
    "! pvecm nodes | grep ' pve2$'",
    "FILE=$(pvesm list nas --vmid 101 | grep -o '^[^ ]*:backup/[^ ]*' | tail -n 1)",
    'pvesm extractconfig "$FILE" >/dev/null',
    'ha-manager set ct:101 --state disabled',
    'sleep 30',
    'ha-manager set ct:101 --state ignored',
    'pvesh set /cluster/replication/101-0 --disable 1',
    'OLD=/etc/pve/nodes/pve2/lxc/101.conf',
    'mv /etc/pve/nodes/*/lxc/101.conf $OLD.kept-$(date +%s)',
    'pct restore 101 $FILE --storage tank',
    'pct start 101',
  ]);
});

test('the name of a backup is one word for the shell', () => {
  expect(linesToRestore({ ...RESTORE, backup: { volid: 'nas:backup/a b;c' } })[1]).toBe("FILE='nas:backup/a b;c'");
});
