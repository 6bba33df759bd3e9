import type { Guest } from '../cluster/cluster.ts';
import { setAsideOf } from '../operations/guest/set-aside.ts';
import type { SetAside } from '../store/set-aside.ts';
import { mapWithLimit } from '../waiting/slices.ts';
import { type OldDiskSources, readKeptConfigsOn } from './read.ts';

/** Root may set a config aside and restore its guest without the bot. Its old disks then get a record afterwards. */

export interface ChangeByRoot {
  readonly guest: Pick<Guest, 'vmid' | 'type' | 'name'>;
  /** When root gave the guest other disks, in epoch seconds. */
  readonly at: number;
  /** The failed node on which the guest last ran, with its last sign of life. */
  readonly lostWith?: { readonly node: string; readonly aliveAt: number } | undefined;
}

/** Resolves the records that are missing, or undefined if the kept configs could not be read. */
export async function findUnrecordedConfigs(
  { guest, at, lostWith }: ChangeByRoot,
  records: readonly SetAside[],
  sources: OldDiskSources,
): Promise<readonly SetAside[] | undefined> {
  const { reader } = sources;
  const nodes = (await reader.nodes()).map(({ name }) => name);
  const folders = await mapWithLimit(nodes, async (node) => ({
    node,
    configs: await readKeptConfigsOn({ ...guest, node }, sources),
  }));
  if (folders.some(({ configs }) => !configs)) return undefined;
  const missing: SetAside[] = [];
  for (const { node, configs } of folders) {
    const [newest] = configs?.kept ?? [];
    if (!newest) continue;
    const isOfOutage = lostWith?.node === node;
    const until = Math.floor(isOfOutage ? lostWith.aliveAt : at);
    const found = setAsideOf(reader.name, { ...guest, node }, newest, until);
    if (records.some((record) => isRecordOf(record, found, isOfOutage))) continue;
    missing.push({ ...found, isNumberHeld: false, mayGoHome: isOfOutage });
  }
  return missing;
}

/** A record may have a made-up digest. But in a second outage, disks of the same names hold later data. */
function isRecordOf(record: SetAside, found: SetAside, isOfOutage: boolean): boolean {
  if (record.vmid !== found.vmid || record.node !== found.node) return false;
  if (isOfOutage) return record.until >= found.until;
  return record.digest === found.digest || record.volumes.some((volid) => found.volumes.includes(volid));
}
