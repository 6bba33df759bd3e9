import { throwRefusal } from '../../../src/core/failure.ts';
import { type GuestConfig, isCdDrive, volidOfLine } from '../../../src/core/pve/guest-config.ts';
import { nameOfIsoImage } from '../../../src/core/pve/volumes.ts';
import { listAtMost } from '../../../src/core/text/format.ts';
import type { SetScene } from './part.ts';

/**
 * `cdrom:` writes only to a drive that is a CD drive now. The same line would make Proxmox detach a disk, and delete a
 * cloud-init drive (qemu-server 9.2, source).
 */

const MOST_NAMES = 12;

interface CdDrive {
  readonly key: string;
  /** The volume id of its image, `cdrom` for the node's own drive, or `none`. */
  readonly medium: string;
  readonly isPending: boolean;
}

/** `typed` is `none` or an image, and may begin with the key of a drive, as in `ide2=none`. */
export async function cdDriveLines(typed: string, scene: SetScene): Promise<GuestConfig> {
  const [, only, medium = typed] = /^(\w+)=(.+)$/.exec(typed) ?? [];
  const drives = [...scene.settings]
    .filter(([key, { now = '' }]) => isCdDrive(key, now) && (!only || key === only))
    .map(([key, { now = '', next }]): CdDrive => ({ key, medium: volidOfLine(now), isPending: next !== undefined }));
  if (only && drives.length === 0)
    throwRefusal('conflict', {
      why: `The VM has no CD drive ${only}, and Bascule never takes out a disk or a cloud-init drive`,
      next: medium === 'none' ? 'to empty all its CD drives, use cdrom:none' : `leave ${only}= out`,
    });
  if (medium === 'none') return linesWith('none', drives);
  if (drives.length === 0)
    throwRefusal('conflict', {
      why: 'The VM has no CD drive, and Bascule never takes out a disk or a cloud-init drive',
      next: 'add one in Proxmox: the VM → Hardware → Add → CD/DVD Drive',
    });
  const image = await findImage(medium, scene);
  return linesWith(image, [chooseDrive(image, drives)]);
}

function linesWith(medium: string, drives: readonly CdDrive[]): GuestConfig {
  const changing = drives.filter((drive) => drive.medium !== medium);
  const pending = changing.find(({ isPending }) => isPending);
  if (pending)
    throwRefusal('conflict', { why: `A change of ${pending.key} is pending`, next: 'reboot the VM to apply it' });
  return Object.fromEntries(changing.map(({ key }) => [key, `${medium},media=cdrom`]));
}

/** Takes the drive that has the image already, else an empty one, else the only one. */
function chooseDrive(image: string, drives: readonly CdDrive[]): CdDrive {
  const chosen =
    drives.find(({ medium }) => medium === image) ??
    drives.find(({ medium, isPending }) => medium === 'none' && !isPending) ??
    (drives.length === 1 ? drives[0] : undefined);
  if (chosen) return chosen;
  return throwRefusal('conflict', {
    why: `None of its CD drives is empty: ${drives.map(({ key, medium }) => `${key} has ${medium}`).join(', ')}`,
    next: `choose one, as in cdrom:${drives[0]!.key}=${image}`,
  });
}

/** An image that is not there would prevent the next start. One on a shared storage lets the VM move. */
async function findImage(typed: string, { context: { reader }, guest: { node } }: SetScene): Promise<string> {
  const [{ found, unread }, storages] = await Promise.all([reader.isoImages(node), reader.storages(node)]);
  const nameOf = (volid: string) => (typed.includes(':') ? volid : nameOfIsoImage(volid));
  const exact = found.filter((volid) => nameOf(volid) === typed);
  const named = exact.length > 0 ? exact : found.filter((volid) => nameOf(volid).toLowerCase() === typed.toLowerCase());
  const shared = named.filter((volid) => storages.some(({ id, shared }) => shared && volid.startsWith(`${id}:`)));
  const [image, other] = shared.length > 0 ? shared : named;
  if (image && other)
    throwRefusal('conflict', {
      why: `Several images have that name: ${listAtMost(named, MOST_NAMES)}`,
      next: `choose one, as in cdrom:${image}`,
    });
  if (image) return image;
  if (unread.length > 0)
    throwRefusal('unavailable', {
      why: `${typed} was not found, and not every storage could be searched. ${unread.map(({ why }) => why).join('. ')}`,
      next: 'try again when that storage works',
    });
  const upload = 'upload it in Proxmox: the storage → ISO Images';
  return throwRefusal('not-found', {
    why: `${node} shows the bot no image ${typed}`,
    next: found.length > 0 ? `choose one of ${listAtMost(found, MOST_NAMES)}, or ${upload}` : upload,
  });
}
