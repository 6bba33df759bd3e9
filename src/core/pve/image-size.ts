import { GIB } from '../basics/byte-units.ts';

export function whyImageIsTooLarge(imageBytes: number, diskGiB: number): { why: string; next: string } | undefined {
  const least = Math.ceil(imageBytes / GIB);
  if (least <= diskGiB) return undefined;
  return {
    why: `The disk in the image needs ${least} GiB, and Proxmox cannot make it smaller`,
    next: `choose at least disk:${least}`,
  };
}
