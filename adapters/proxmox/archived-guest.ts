import type { ArchivedCard, ArchivedDisk, ArchivedGuest } from '../../src/core/backups.ts';
import type { Volume } from '../../src/core/guests.ts';
import { configIn, fromConfig, parts, tagsOf } from '../../src/core/pve/guest-config.ts';
import { naturalOrder } from '../../src/core/text/order.ts';

/** The configuration in a backup: `key: value` lines as its file has them, notes behind `#`, snapshots behind `[name]`. */
export function archivedIn(file: string): ArchivedGuest {
  const config = configIn(file);
  const setup = fromConfig(config);
  const { mac } = setup;
  const name = config['hostname'] ?? config['name'];
  const keys = Object.keys(config).toSorted(naturalOrder);
  return {
    ...(name ? { name } : {}),
    ...(mac ? { mac } : {}),
    ...(config['tags'] ? { tags: tagsOf(config['tags']) } : {}),
    setup,
    ...(OF_THE_NODE.test(config['args'] ?? '') ? { argsUseNode: true } : {}),
    ...(config['rng0']?.includes('/dev/hwrng') ? { hardwareRandom: true } : {}),
    cards: keys.filter((key) => /^net\d+$/.test(key)).map((key) => cardIn(key, config[key]!)),
    disks: setup.volumes
      .filter(({ key }) => !key.startsWith('unused') && !config[key]!.includes('media=cdrom'))
      .map((volume) => diskIn(volume, config[volume.key]!)),
  };
}

/** Options of QEMU that open something on the node. Those that only shape the machine, such as `-cpu`, are harmless. */
const OF_THE_NODE =
  /(^|\s)--?(drive|blockdev|hd[a-d]|netdev|nic|net|chardev|serial|monitor|qmp|vnc|spice|fsdev|virtfs)\s|vfio|usb-host|mem-path|\/dev\//;

const MAC = /^([0-9a-f]{2}:){5}[0-9a-f]{2}$/i;
const ADDRESSES = new Set(['ip', 'gw', 'ip6', 'gw6', 'hwaddr', 'macaddr', 'link_down']);

/** A VM's card begins with its model, `virtio=BC:24:…`; without the address that is the model alone. */
function cardIn(key: string, property: string): ArchivedCard {
  const { ip, gw: gateway } = parts(property);
  const rest = property.split(',').flatMap((part) => {
    const [name = '', value = ''] = part.split('=');
    if (ADDRESSES.has(name)) return [];
    return [MAC.test(value) ? name : part];
  });
  return { key, rest: rest.join(','), ...(ip ? { ip } : {}), ...(gateway ? { gateway } : {}) };
}

function diskIn({ key, storage, mountpoint, bytes = 0, notBackedUp }: Volume, property: string): ArchivedDisk {
  const rest = Object.entries(parts(property)).filter(([name]) => !['', 'volume', 'file', 'size'].includes(name));
  return {
    key,
    ...(storage ? { storage } : {}),
    ...(mountpoint ? { mountpoint } : {}),
    size: bytes,
    held: !notBackedUp,
    rest: rest.map((pair) => pair.join('=')).join(','),
  };
}
