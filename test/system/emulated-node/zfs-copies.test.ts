import { beforeEach, expect, test } from 'vitest';
import { chainShellLines } from '../../../handlers/guest/recover/by-hand.ts';
import { wayFromCopy } from '../../../handlers/guest/recover/on-spare/clone.ts';
import type { ZfsStorage } from '../../../handlers/guest/recover/zfs-copies/clone-lines.ts';
import type { GuestType } from '../../../src/core/cluster/guests.ts';
import { parseArchivedConfig } from '../../../src/core/pve/archived-guest.ts';
import { guestConfigFolder } from '../../../src/core/pve/guest-config.ts';
import { holdLine } from '../../../src/core/recovery/sender-lines.ts';
import { findSentCopy } from '../../../src/core/recovery/sent-copy.ts';
import { machine, NODE } from './machine.ts';

/** The pool tank stands for the lost host, whose job sends its guests to rpool/copies. rpool/data is the spare's storage. */

const [CT, VM, STANDBY] = [741, 742, 743];
const SEND = 'zfs send -R -I @first tank/home@second | zfs receive -F rpool/copies';

interface Kind {
  readonly type: GuestType;
  readonly vmid: number;
  readonly key: string;
  readonly volume: string;
  readonly create: string;
  /** The file or device of a data set that takes a note. */
  readonly note: (dataset: string) => string;
}

const GUESTS: readonly Kind[] = [
  { type: 'lxc', vmid: CT, key: 'rootfs', volume: `subvol-${CT}-disk-0`, create: '', note: (one) => `/${one}/note` },
  {
    ...{ type: 'qemu', vmid: VM, key: 'scsi0', volume: `vm-${VM}-disk-0`, create: '-s -V 16M' },
    note: (one) => `$(udevadm settle; echo /dev/zvol/${one})`,
  },
];

const write = (file: string, text: string) => `echo ${text} | dd of=${file} bs=4k conv=sync,fsync status=none`;
const read = (file: string) => machine.sh(`head -n 1 ${file}`).then((text) => text.trim());

async function cleanUp(): Promise<void> {
  await machine.sh(`
    for snapshot in $(zfs list -H -t snapshot -o name | grep @against-sender); do zfs release against-sender "$snapshot"; done
    for name in $(zfs list -H -o name | grep -E '^(rpool/copies|tank/home)$|^(rpool/data|tank)/[a-z]+-74[1-3]-disk'); do
      if zfs list "$name" >/dev/null 2>&1; then zfs destroy -R "$name"; fi
    done
    rm -f /etc/pve/nodes/*/*/74[1-3].conf`);
}

beforeEach(async () => {
  await cleanUp();
  const disks = GUESTS.map(({ create, note, volume }) => {
    const dataset = `tank/home/${volume}`;
    return `zfs create ${create} ${dataset}; ${write(note(dataset), 'morning')}`;
  });
  await machine.sh(`
    zfs create tank/home; ${disks.join('; ')}
    zfs snapshot -r tank/home@first; zfs send -R tank/home@first | zfs receive rpool/copies`);
  return cleanUp;
});

/** Proxmox's tools are stand-ins here. All that the lines do with ZFS and with the config is real. */
function rootsLines({ key, type, vmid, volume }: Kind, storage: ZfsStorage): string {
  const source = `local-zfs:${volume}`;
  const config = `${key}: ${source},size=1G`;
  const copy = { host: NODE, dataset: `rpool/copies/${volume}`, at: 1, until: 2 };
  const way = wayFromCopy(
    {
      guest: { type, vmid },
      copy: findSentCopy([{ key, source, dataset: `rpool/data/${volume}`, copies: [copy] }])!,
      config: { archived: parseArchivedConfig(config), backup: { volid: 'pbs:backup/of-the-night' } },
    },
    { node: NODE, nodeOf: (host) => host, addressOf: (host) => host, storages: [storage] },
  );
  const tools = `pvesm() { echo '${config}'; }; pct() { echo "$@"; }; qm() { echo "$@"; }`;
  return 'lines' in way ? [tools, ...chainShellLines(way.lines)].join('\n') : expect.fail(way.why);
}

const STORAGES = [
  { id: 'local-zfs', dataset: 'rpool/data' },
  { id: 'tank', dataset: 'tank' },
];

test.each(GUESTS.flatMap((guest) => STORAGES.map((storage) => [guest.type, storage.id, guest, storage] as const)))(
  'root’s lines give a guest of type %s its copy on %s, and it keeps its work when the sender returns',
  async (type, _, guest, storage) => {
    const { key, note, vmid, volume } = guest;
    const name = volume.replace(/0$/, '100');
    const clone = `${storage.dataset}/${name}`;
    const lines = rootsLines(guest, storage);

    expect(await machine.sh(lines)).toContain(`start ${vmid}`);
    const config = await machine.sh(`cat ${guestConfigFolder(NODE, type)}/${vmid}.conf`);
    expect(config.trim()).toBe(`${key}: ${storage.id}:${name},size=1G`);
    expect(await read(note(clone))).toBe('morning');
    if (type === 'lxc') expect(await machine.sh(`zfs get -H -o value refquota,acltype ${clone}`)).toMatch(/^1G\sposix/);

    await machine.sh(`${write(note(clone), 'afternoon')}; ${write(note(`tank/home/${volume}`), 'stale')}`);
    await machine.sh(`zfs snapshot -r tank/home@second; ${SEND}`);
    expect(await read(note(`rpool/copies/${volume}`))).toBe('stale');
    expect((await machine.tries(lines)).code).not.toBe(0);
    // ZFS itself advises -R when a job cannot delete a copy that has a clone.
    await machine.tries(`zfs destroy -R rpool/copies/${volume}`);
    expect(await read(note(clone))).toBe('afternoon');
  },
);

test.each([
  ['loses its work to a sender that returns', false, 'stale'],
  ['keeps it after root’s hold', true, 'afternoon'],
])('a standby %s', async (_, isHeld, kept) => {
  const [source, target] = [`tank/home/subvol-${CT}-disk-0`, `rpool/data/subvol-${STANDBY}-disk-0`];
  await machine.sh(`zfs send ${source}@first | zfs receive ${target}`);
  if (isHeld) await machine.sh(holdLine(target));
  await machine.sh(`${write(`/${target}/note`, 'afternoon')}; ${write(`/${source}/note`, 'stale')}`);

  await machine.sh(`zfs snapshot ${source}@second`);
  const { code } = await machine.tries(`zfs send -I @first ${source}@second | zfs receive -F ${target}`);
  expect(code === 0).toBe(!isHeld);
  // Older versions of syncoid roll back by themselves first.
  if (isHeld) expect((await machine.tries(`zfs rollback -R ${target}@first`)).code).not.toBe(0);
  expect(await read(`/${target}/note`)).toBe(kept);
});
