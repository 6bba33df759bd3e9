import { keyShape } from '../basics/key-shape.ts';

/**
 * The keys of alerts that are read back, mostly because the key is all that is left of a problem that has gone. They are
 * stored, and sites list them in `systems.ignore`, so they must not change. Read a key only through its shape.
 */
export const ALERT_KEYS = {
  node: keyShape('node/{node}'),
  corosyncLink: keyShape('link/{link}'),
  haltedVm: keyShape('guest/{vmid}/halted'),
  unresponsiveVm: keyShape('guest/{vmid}/unresponsive'),
  frozenGuest: keyShape('guest/{vmid}/frozen'),
  diskInDoubt: keyShape('guest/{vmid}/disk-in-doubt'),
  survival: keyShape('guest/{vmid}/failover'),
  backup: keyShape('backup/{...subject}'),
  runningBackup: keyShape('backup/{node}/running/{start}'),
  nodeService: keyShape('nodes/{node}/service/{unit}'),
  nodeClock: keyShape('nodes/{node}/clock'),
  ofNode: keyShape('nodes/{node}/{...matter}'),
  nodeStorage: keyShape('storage/{node}/{storage}'),
  backupsOnRoot: keyShape('backup-on-root/{node}/{storage}'),
  share: keyShape('storage/share/{...name}'),
  hungRead: keyShape('storage/stalls/{node}/{...subject}'),
  backupServer: keyShape('storage/pbs:{server}'),
  datastore: keyShape('storage/pbs:{server}/{...datastore}'),
  datastoreMaintenance: keyShape('pbs/{server}/{store}/maintenance/{mode}'),
  ofCeph: keyShape('ceph/{matter}'),
  externalCeph: keyShape('ceph/external/{...storage}'),
  ofExternalCeph: keyShape('ceph/external/{storage}/{matter}'),
  ofSanPart: keyShape('{...owner}/{matter}'),
  ofSanNode: keyShape('san/{node}/{matter}'),
  stalledCopies: keyShape('copies/to/{host}'),
  stalledSnapshots: keyShape('copies/snapshots/{node}'),
  containerUnit: keyShape('services/{vmid}/{unit}'),
  storageSpace: keyShape('space/storage/{...id}'),
  poolSpace: keyShape('space/pool/{node}/{pool}'),
  rootSpace: keyShape('space/root/{node}'),
  guestDiskSpace: keyShape('space/guest/{vmid}/{...diskId}'),
  certificate: keyShape('web/certificate/{...site}'),
  kubernetes: keyShape('kubernetes/{kind}'),
  kubernetesObject: keyShape('kubernetes/{kind}/{...name}'),
  any: keyShape('{topic}/{...subject}'),
} as const;

/** Whether an entry of `systems.ignore` names this key or its first parts. */
export const isKeyIgnored = (key: string, ignored: readonly string[]): boolean =>
  ignored.some((entry) => `${key}/`.toLowerCase().startsWith(`${entry}/`.toLowerCase()));
