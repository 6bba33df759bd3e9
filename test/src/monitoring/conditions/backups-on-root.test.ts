import { expect, test } from 'vitest';
import { DetectorDriver } from '../detector-driver.ts';

const GIB = 2 ** 30;
const folder = { type: 'storage', node: 'pve1', status: 'available', plugintype: 'dir', disk: 9 * GIB };
const usb = (gib: number, more = {}) => [{ ...folder, storage: 'usb', content: 'backup', maxdisk: gib * GIB, ...more }];
const [OWN, ROOT] = [usb(3600), usb(94)];

// biome-ignore format: this is a table
test.each([
  ['opens an alert when it moves onto the root disk', [OWN, ROOT, ROOT], ['opens']],
  ['ends it when the disk is back', [OWN, ROOT, ROOT, OWN], ['opens', 'ends']],
  ['ends it when it is removed', [OWN, ROOT, ROOT, []], ['opens', 'ends']],
  ['keeps it while it has no figures', [OWN, ROOT, ROOT, usb(0, { status: 'unknown' })], ['opens']],
  ['raises nothing if it was always there', [ROOT, ROOT, ROOT], []],
  ['raises nothing for a moment without its disk', [OWN, ROOT, OWN], []],
  ['raises nothing for a smaller disk', [OWN, usb(500), usb(500)], []],
  ['raises nothing if its size only drifts', [usb(96), ROOT, ROOT], []],
  ['raises nothing if it takes no backups', [3600, 94, 94].map((gib) => usb(gib, { content: 'iso' })), []],
])('a folder for backups %s', (_name, polls, phases) => {
  const driver = new DetectorDriver();
  const node = { type: 'node', node: 'pve1', status: 'online', disk: 9 * GIB, maxdisk: 94 * GIB };
  const local = { ...folder, storage: 'local', content: 'iso', maxdisk: 94 * GIB };
  const news = polls.flatMap((rows, n) => driver.sees('/cluster/resources', [node, local, ...rows], 1_795_221_000 + 60 * n));
  expect(news.filter(({ incident }) => incident.startsWith('backup-on-root')).map(({ phase }) => phase)).toEqual(phases);
});
