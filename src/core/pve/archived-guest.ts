import { unescape as decodePercents } from 'node:querystring';
import type { ArchivedCard, ArchivedDisk, ArchivedGuest } from '../backups/backups.ts';
import type { Volume } from '../cluster/guests.ts';
import { naturalOrder } from '../text/order.ts';
import { RESTORED_LINE } from './copy-notes.ts';
import {
  type GuestConfig,
  parseGuestConfigFile,
  parseGuestSetup,
  parsePropertyString,
  parseTags,
} from './guest-config.ts';
import { isUnusedDisk } from './volumes.ts';

/** This reads the configuration in a backup: `key: value` lines, notes behind `#`, and snapshots behind `[name]`. */
export const parseArchivedConfig = (file: string): ArchivedGuest => ({
  ...parseCopiedConfig(parseGuestConfigFile(file)),
  notes: notesIn(file) || undefined,
});

/** Leaves out vzdump's own comments, and the lines by which earlier runs would take a restored guest for their work. */
function notesIn(file: string): string {
  const comments = file.split(/^\[/m, 1)[0]?.match(/^#(?!(?:qm|vz)dump#).*/gm) ?? [];
  const lines = comments.map((line) => decodePercents(line.slice(1)));
  return lines.filter((line) => !/^bascule:\w/.test(line) && !RESTORED_LINE.test(line)).join('\n');
}

/** Proxmox takes this many characters, for containers and for VMs. */
export const LONGEST_NOTES = 8192;

/** Where both do not fit, the bot's lines shrink to the marker of the run, before the notes lose their end. */
export function withArchivedNotes(ofBot: string, notes = ''): string {
  const head = ofBot.length + notes.length < LONGEST_NOTES ? ofBot : (/^bascule:\S+/m.exec(ofBot)?.[0] ?? ofBot);
  return `${head}\n${notes}`.slice(0, LONGEST_NOTES).toWellFormed();
}

export function parseCopiedConfig(config: GuestConfig): ArchivedGuest {
  const setup = parseGuestSetup(config);
  const { hostname, name, tags, args = '', rng0 = '' } = config;
  const cards = Object.entries(config)
    .filter(([key]) => /^net\d+$/.test(key))
    .sort(([a], [b]) => naturalOrder(a, b))
    .map(([key, property]) => readCard(key, property));
  const disks: ArchivedDisk[] = [];
  for (const volume of setup.volumes) {
    if (isUnusedDisk(volume)) continue;
    const property = config[volume.key];
    if (property === undefined) throw new Error(`the volume ${volume.key} is not in the configuration`);
    if (!property.includes('media=cdrom')) disks.push(readDisk(volume, property));
  }
  return {
    name: (hostname ?? name) || undefined,
    mac: setup.mac || undefined,
    tags: tags ? parseTags(tags) : undefined,
    setup,
    argsUseNode: OPENS_NODE_RESOURCE.test(args) ? true : undefined,
    hardwareRandom: rng0.includes('/dev/hwrng') ? true : undefined,
    cards,
    disks,
  };
}

/** These options of QEMU open something on the node. Those that only shape the machine, such as `-cpu`, are harmless. */
const OPENS_NODE_RESOURCE =
  /(^|\s)--?(drive|blockdev|hd[a-d]|netdev|nic|net|chardev|serial|monitor|qmp|vnc|spice|fsdev|virtfs)\s|vfio|usb-host|mem-path|\/dev\//;

const MAC = /^([0-9a-f]{2}:){5}[0-9a-f]{2}$/i;
const ADDRESS_KEYS = new Set(['ip', 'gw', 'ip6', 'gw6', 'hwaddr', 'macaddr', 'link_down']);

/** A VM's card begins with its model, `virtio=BC:24:…`; without the address that is the model alone. */
function readCard(key: string, property: string): ArchivedCard {
  const { ip, ip6, gw: gateway } = parsePropertyString(property);
  const rest = property.split(',').flatMap((part) => {
    const [name = '', value = ''] = part.split('=');
    if (ADDRESS_KEYS.has(name)) return [];
    return [MAC.test(value) ? name : part];
  });
  return { key, rest: rest.join(','), ip: ip || undefined, gateway: gateway || undefined, ip6: ip6 || undefined };
}

function readDisk({ key, storage, mountpoint, bytes = 0, notBackedUp }: Volume, property: string): ArchivedDisk {
  const rest = Object.entries(parsePropertyString(property)).filter(
    ([name]) => !['', 'volume', 'file', 'size'].includes(name),
  );
  return {
    key,
    storage: storage || undefined,
    mountpoint: mountpoint || undefined,
    size: bytes,
    held: !notBackedUp,
    rest: rest.map((pair) => pair.join('=')).join(','),
  };
}
