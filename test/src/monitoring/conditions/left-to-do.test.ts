import { expect, test } from 'vitest';
import type { JudgedKeptDisks as KeptDisks } from '../../../../src/core/old-disks/read.ts';
import { setAsideKey } from '../../../../src/core/store/set-aside.ts';
import { KEPT_DISKS_ENDPOINT } from '../../../../src/monitoring/conditions/left-to-do.ts';
import { judgedKept, setAside } from '../../../support/commands/set-aside.ts';
import { type Case, PolledCluster } from '../alert-state.ts';
import { PlainDetectorDriver } from '../detector-driver.ts';

const ALERT = 'kept-disks/ovh2';
const GONE = { volids: [] };
const UNCHECKED = { isUnchecked: true } as const;

/** Each record is given as it differs from that of CT 103, whose old disk is on ovh2. */
function finds(cluster: PolledCluster, ...records: Partial<KeptDisks>[]): PolledCluster {
  const found = records.map((more) => judgedKept(more));
  const keys = found.map(({ aside }) => setAsideKey(aside));
  const ignoredByHa = found.filter(({ contents }) => contents?.isIgnoredByHa).map(({ aside }) => aside.vmid);
  return cluster.sees(KEPT_DISKS_ENDPOINT, { found, keys, ignoredByHa, freeingNodes: [] });
}
const openCluster = () => new PolledCluster(new PlainDetectorDriver()).lists([{ type: 'lxc', vmid: 103 }]);

// biome-ignore format: this is a table
test.each<Case>([
  ['they are still there', (c) => finds(c, {}), 'stays open'],
  ['their node cannot be read', (c) => finds(c, UNCHECKED), 'stays open'],
  ['those of another guest there cannot be read', (c) => finds(c, GONE, { ...UNCHECKED, aside: setAside({ vmid: 104 }) }), 'stays open'],
  ['they are gone, and HA still ignores the guest', (c) => finds(c, { ...GONE, contents: { unsaved: [], isIgnoredByHa: true } }), 'stays open'],
  ['they are gone', (c) => finds(c, GONE), 'resolved'],
  ['they are gone, and another node cannot be read', (c) => finds(c, GONE, { ...UNCHECKED, aside: setAside({ vmid: 104, node: 'ovh3' }) }), 'resolved'],
])('the alert of kept disks, when %s', (_name, happens, alertState) => {
  const cluster = finds(openCluster(), {});
  happens(cluster.waits(60));
  expect(cluster.alertState(ALERT)).toBe(alertState);
});

test.each<[string, Partial<KeptDisks>]>([
  ['while their node is away', UNCHECKED],
  ['while the restore of their guest has not ended', { aside: setAside({ isNumberHeld: true }) }],
  ['that are gone', GONE],
])('nobody is asked to delete old disks %s', (_name, record) => {
  expect(finds(openCluster(), record).history(ALERT)).toEqual([]);
});

const LACKING = { contents: { unsaved: [], lacks: ['mp0 /srv'] } };

// biome-ignore format: this is a table
test.each<Case>([
  ['its node is away', (c) => finds(c, { ...LACKING, ...UNCHECKED }), 'stays open'],
  ['its old disks are gone', (c) => finds(c, { ...LACKING, ...GONE }), 'stays open'],
  ['a run is giving it other disks', (c) => finds(c, { aside: setAside({ digest: 'b', isNumberHeld: true }) }, LACKING), 'stays open'],
  ['it has run', (c) => finds(c, {}), 'resolved'],
  ['it was destroyed', (c) => finds(c, { ...LACKING, guest: undefined }), 'resolved'],
])('the alert of a guest that was restored without a disk, when %s', (_name, happens, alertState) => {
  const cluster = finds(openCluster(), { ...LACKING, ...UNCHECKED });
  happens(cluster.waits(60));
  expect(cluster.alertState('kept-off/103')).toBe(alertState);
});
