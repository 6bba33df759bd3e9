import type { ArchivedCard, ArchivedDisk, ArchivedGuest } from '../../src/core/backups.ts';
import { type Config, fromConfig, isBackedUp, parts, tagsOf, volumeKey } from '../../src/core/pve/guest-config.ts';
import { bytesOf } from '../../src/core/pve/volumes.ts';
import { naturalOrder } from '../../src/core/text/order.ts';

/** The configuration in a backup: `key: value` lines as its file has them, notes behind `#`, snapshots behind `[name]`. */
export function archivedIn(file: string): ArchivedGuest {
  const now = file.split(/^\[/m, 1)[0]!;
  const lines = [...now.matchAll(/^([a-z][\w-]*): *(.*?)\s*$/gm)];
  const config: Config = Object.fromEntries(lines.map(([, key = '', value = '']) => [key, value]));
  const { mac, unprivileged, devices = [] } = fromConfig(config);
  const name = config['hostname'] ?? config['name'];
  const keys = Object.keys(config).toSorted(naturalOrder);
  return {
    ...(name ? { name } : {}),
    ...(mac ? { mac } : {}),
    ...(config['tags'] ? { tags: tagsOf(config['tags']) } : {}),
    ...(config['hookscript'] ? { hookscript: config['hookscript'] } : {}),
    unprivileged,
    devices: devices.map(({ key }) => key),
    cards: keys.filter((key) => /^net\d+$/.test(key)).map((key) => cardIn(key, config[key]!)),
    disks: keys
      .filter((key) => volumeKey.test(key) && !/^unused/.test(key) && !/media=cdrom/.test(config[key]!))
      .map((key) => diskIn(key, config[key]!)),
  };
}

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

function diskIn(key: string, property: string): ArchivedDisk {
  const given = parts(property);
  const volid = given['volume'] ?? given['file'] ?? given[''] ?? '';
  const storage = /^([A-Za-z][\w.-]*):/.exec(volid)?.[1];
  const mountpoint = key === 'rootfs' ? '/' : given['mp'];
  const rest = Object.entries(given).filter(([name]) => !['', 'volume', 'file', 'size'].includes(name));
  return {
    key,
    ...(storage ? { storage } : {}),
    ...(mountpoint ? { mountpoint } : {}),
    size: bytesOf(given['size']),
    held: storage !== undefined && isBackedUp(key, storage, given),
    rest: rest.map((pair) => pair.join('=')).join(','),
  };
}
