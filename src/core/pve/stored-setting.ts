import { isCdDrive, parseTags, volidOfLine } from './guest-config.ts';

/** Whether two values of a guest's setting mean the same. An empty text stands for a setting that is not there. */
export const isSameSetting = (key: string, value: string, other: string): boolean =>
  asProxmoxStores(key, value) === asProxmoxStores(key, other);

/** Proxmox sorts tags and the parts of a network card, ends notes with a line feed, and adds the size of a CD (VE 9.2, source). */
function asProxmoxStores(key: string, value: string): string {
  if (key === 'tags') return parseTags(value).join(';');
  if (key === 'description') return value.trimEnd();
  if (key === 'onboot' || key === 'protection') return value || '0';
  if (isCdDrive(key, value)) return `${volidOfLine(value)},media=cdrom`;
  if (!/^net\d+$/.test(key)) return value;
  const parts = value.split(',').filter((part) => part !== 'type=veth');
  return parts.sort().join(',');
}
