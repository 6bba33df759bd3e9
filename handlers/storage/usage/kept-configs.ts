import type { StoredVolume } from '../../../src/core/cluster/guest-settings.ts';
import { parseGuestSetup } from '../../../src/core/pve/guest-config.ts';
import { mapWithLimit } from '../../../src/core/waiting/slices.ts';
import { answerOf, attempt } from '../../cluster/reading/attempt.ts';
import type { StorageScan } from './row.ts';

interface KeptConfig {
  readonly label: string;
  readonly volids: readonly string[];
}

/**
 * Root may have set a config aside without the bot, which then has no record of its disks. This reads the kept configs
 * with the vmid of these disks. It resolves undefined if they cannot be seen: the API does not list them.
 */
export async function readKeptConfigs(
  [disk]: readonly StoredVolume[],
  { context: { nodes, reader }, node, storage }: StorageScan,
): Promise<readonly KeptConfig[] | undefined> {
  const all = await reader.nodes();
  if (disk?.vmid === undefined) return [];
  const { vmid } = disk;
  // Each node has the configs of all.
  const asked = [node, ...all.flatMap(({ name, online }) => (online ? name : []))].find((name) => nodes.has(name));
  // On a single host, a config is set aside only by the node program or by the lines of its plans.
  if (asked === undefined) return all.length === 1 ? [] : undefined;
  const folders = (storage.shared ? all.map(({ name }) => name) : [node]).flatMap((from) =>
    // The name of a volume does not tell the type of a guest that is gone.
    (['lxc', 'qemu'] as const).map((type) => ({ vmid, type, from })),
  );
  const answers = await mapWithLimit(folders, async (folder) =>
    answerOf(await attempt(() => nodes.lostGuest(asked, { ...folder, aside: true }))),
  );
  // A node without quorum may not have heard of a config that was set aside.
  if (!answers.every((answer) => answer?.quorate)) return undefined;
  return answers
    .flatMap((answer) => answer?.kept ?? [])
    .map(({ file, config }) => ({
      label: `the kept config ${file}`,
      volids: parseGuestSetup(config).volumes.map(({ volid }) => volid),
    }));
}
