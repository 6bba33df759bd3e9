import { defineOption, type OptionReading, patternReader, quoteTyped, sizeReader, yesNoOption } from './define.ts';

/** These options describe new disks, and name unused ones. */

const readGib = sizeReader('GiB', 1, 65_536);
const readRootGib = sizeReader('GiB', 1, 16_384);

/** A comma or `=` would end the path in Proxmox's line, and begin another setting. */
function readMountPoint(text: string): OptionReading<string> {
  const names = text.split('/').filter(Boolean);
  const isPlain = names.every((name) => /^[\w.@+-]+$/.test(name) && !/^\.+$/.test(name));
  if (!text.startsWith('/') || !isPlain)
    return { problem: `${quoteTyped(text)} is not a mount point: a whole path of letters, digits and . _ - @ +` };
  const [top] = names;
  if (top === undefined || ['dev', 'proc', 'run', 'sys'].includes(top))
    return { problem: `${quoteTyped(text)} belongs to the system of the container, and takes no disk` };
  return { value: `/${names.join('/')}` };
}

export const newDiskSizeOption = defineOption({
  summary: 'Size of the new disk in GiB, or with T for TiB',
  example: 'disk:50',
  formerly: 'size',
  takes: 'words',
  read: readGib,
});

export const mountPointOption = defineOption({
  summary: 'Where a container sees it: an empty or new folder',
  example: 'path:/srv/data',
  longest: 200,
  read: readMountPoint,
});

export const unusedDiskOption = defineOption({
  summary: 'Which unused disk, if it has several: unused0, or its volume id',
  example: 'volume:unused0',
  read: patternReader(/^[\w/][\w.:/@+-]{0,200}$/, 'the name of a disk'),
});

export const diskBackupOption = yesNoOption('backup', 'Whether it is included in backups; default: yes');

export const diskReplicateOption = yesNoOption(
  'replicate',
  'Whether it is replicated where the guest is; default: yes',
);

export interface ContainerDisks {
  /** GiB. Without it the root disk has the size that the config names. */
  readonly root?: number;
  readonly mounts: readonly { readonly path: string; readonly gib: number }[];
}

/** Proxmox takes 256 mount points. This many keep the card readable. */
const MAX_NEW_MOUNTS = 8;

/** One option holds all disks, since Discord takes no further one for `ct create`. A number is the root disk alone. */
export const containerDisksOption = defineOption<ContainerDisks | number>({
  summary: 'Root disk in GiB; with a second disk: 20,/srv/data=100',
  example: 'disk:20',
  takes: 'words',
  read: readContainerDisks,
});

function readContainerDisks(text: string): OptionReading<ContainerDisks | number> {
  if (!text.includes('/')) return readRootGib(text);
  const parts = text.split(/[,\s]+(?=\/)/);
  const rootText = text.startsWith('/') ? undefined : parts.shift();
  const root = rootText === undefined ? { value: undefined } : readRootGib(rootText);
  if ('problem' in root) return root;
  if (parts.length > MAX_NEW_MOUNTS)
    return { problem: `a new container takes at most ${MAX_NEW_MOUNTS} further disks` };
  const mounts: ContainerDisks['mounts'][number][] = [];
  for (const part of parts) {
    const [, pathText, sizeText] = /^([^=:]+)[=:](.+)$/.exec(part) ?? [];
    if (pathText === undefined || sizeText === undefined)
      return { problem: `${quoteTyped(part)} has no size: write a further disk as /srv/data=100 after the first` };
    const path = readMountPoint(pathText.trim());
    if ('problem' in path) return path;
    const gib = readGib(sizeText.trim());
    if ('problem' in gib) return gib;
    if (mounts.some((mount) => mount.path === path.value)) return { problem: `disk names ${path.value} twice` };
    mounts.push({ path: path.value, gib: gib.value });
  }
  // Proxmox mounts them in the order of their keys, so a folder must come before what lies in it.
  return { value: { root: root.value, mounts: mounts.toSorted((a, b) => a.path.length - b.path.length) } };
}
