import { test } from 'vitest';
import { rootOnlyCheck } from '../../../handlers/checks/root-only.ts';
import { guest, unanswered, world } from '../../support/commands/scenario.ts';
import { holds } from './backup-scenarios.ts';
import { expectFindings, NOTHING, type Row, refused, risk } from './findings.ts';
import { replace, restore } from './sample-changes.ts';

const description = 'CT 110 metabase as of today, restored for Alice by Bascule';
const copy = restore({ given: { description } });
const vmCopy = restore({ type: 'qemu', given: { description } });
const mayAlso = (path: string, privilege: string) => world({ permissions: { [path]: [privilege] } });
const privileged = holds({ setup: { unprivileged: false } });
const device = (key: string, mapping?: string) => holds({ setup: { devices: [{ key: 'serial0' }, { key, mapping }] } });
const MAPPED = { hostpci0: '/mapping/pci/a', usb12: '/mapping/usb/a', virtiofs0: '/mapping/dir/a' };

// biome-ignore format: this is a table
test.each<Row>([
  ['restores an unprivileged container', restore(), NOTHING],
  ['refuses a privileged one, with the line for root', restore(), refused('no-privilege', 'privileged', 'Next: restore it as root on ovh1: pct restore 150'), privileged],
  ['tells root to disconnect a copy', copy, refused('no-privilege', 'disconnect it', '--unique 1'), privileged],
  ['tells root to back up what is replaced', replace(), refused('no-privilege', 'backup run', '--force 1'), privileged],
  ['restores one for a token with Sys.Modify', restore(), NOTHING, privileged, mayAlso('/', 'Sys.Modify')],
  ['does not take unread rights for granted', restore(), refused('no-privilege'), privileged, mayAlso('/', 'Sys.Modify'), unanswered('permissions')],
  ['lets a privileged one stay so, and says that there is no way back', replace(), [risk('root-way-back', 110, 'privileged')], guest(110, { unprivileged: false })],
  ['does not mind a serial port of a VM', vmCopy, NOTHING, device('serial1')],
  ['refuses a device without a mapping', vmCopy, refused('no-privilege', '(hostpci0), and only root'), device('hostpci0')],
  ['counts the random generator of the node as a device', vmCopy, refused('no-privilege', 'on /mapping/hwrng'), holds({ hardwareRandom: true })],
  ['looks at the devices of a VM that is replaced', replace({ type: 'qemu' }), refused('no-privilege', 'usb0'), device('usb0'), guest(110, { unprivileged: false })],
  ['has a way back for an unprivileged container', replace(), NOTHING],
  ['takes no restore in place for a copy, whatever its notes say', replace({ given: { description } }), refused('no-privilege', /--force 1 \{/), privileged],
])('the check root-only %s', (_name, ...row) => expectFindings(rootOnlyCheck, ...row));

test.each<Row>(
  Object.entries(MAPPED).flatMap(([key, path]): Row[] => [
    [`refuses ${key} without the right on ${path}`, vmCopy, refused('no-privilege', `on ${path}.`), device(key, 'a')],
    [`restores ${key} with it`, vmCopy, NOTHING, device(key, 'a'), mayAlso(path, 'Mapping.Use')],
  ]),
)('the check root-only %s', (_name, ...row) => expectFindings(rootOnlyCheck, ...row));

const replaceVm = replace({ type: 'qemu' });

// biome-ignore format: this is a table
test.each<Row>([
  ['has a way back for a VM without devices', replaceVm, NOTHING],
  ['restores the random generator of the node with the right to use it', replaceVm, NOTHING, holds({ hardwareRandom: true }), world({ permissions: { '/mapping/hwrng': ['Mapping.Use'] } })],
])('the check root-only %s', (_name, changes, finds, ...given) =>
  expectFindings(rootOnlyCheck, changes, finds, guest(110, { type: 'qemu' }), ...given),
);

test('the check root-only has none for a VM that has got a device since its backup', () =>
  expectFindings(
    rootOnlyCheck,
    replaceVm,
    [risk('root-way-back', 110, 'hostpci0')],
    guest(110, { type: 'qemu' }),
    guest(110, { devices: [{ key: 'hostpci0' }] }),
    holds({ setup: { devices: [] } }),
  ));
