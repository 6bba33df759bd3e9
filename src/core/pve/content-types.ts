import type { GuestType } from '../cluster/guests.ts';
import { diskContentType } from './volumes.ts';

/** Reads Proxmox's content types. From 9.3 on, a storage can be limited to a part of `images` or `rootdir`. */

const GENERIC_TYPES = new Map(Object.entries({ 'ct-vol': 'rootdir', 'vm-vol': 'images', 'vm-state': 'images' }));
const NO_DISKS = ['backup', 'import', 'iso', 'none', 'snippets', 'vztmpl'];

export const genericContentType = (kind: string): string => GENERIC_TYPES.get(kind) ?? kind;

/** Adds `rootdir` or `images` to a list that allows new disks by a narrower word. `vm-state` allows none. */
export const withGenericTypes = (list: string): string =>
  list.replaceAll(/(?<![^,])(?:ct|vm)-vol(?![^,])/g, (kind) => `${kind},${genericContentType(kind)}`);

/** Takes the added types out again. Proxmox keeps no narrow type beside its generic one. */
export const configuredContent = (content: readonly string[]): string[] =>
  content.filter((kind) => !content.some((other) => GENERIC_TYPES.get(other) === kind));

/** Whether disks may be found on a storage, of any guest or of one type. An unknown content type may be one of disks. */
export function mayHoldDisks(content: readonly string[], type?: GuestType): boolean {
  const ofOtherType = type && diskContentType(type === 'lxc' ? 'qemu' : 'lxc');
  return content.some((kind) => kind !== '' && !NO_DISKS.includes(kind) && genericContentType(kind) !== ofOtherType);
}

/** A volume counts as a disk unless its content type or its name says that it is something else. */
export const mayBeDisk = ({ volid, content = '' }: { volid: string; content?: string | undefined }): boolean =>
  !NO_DISKS.some((kind) => content === kind || volid.includes(`:${kind}/`));

/** Chooses a `content=` filter that finds a storage with this content, and activates no storage with any of `others`. */
export const contentFilter = (content: readonly string[], others: readonly string[]): string | undefined =>
  content.map(genericContentType).find((kind) => !others.map(genericContentType).includes(kind));
