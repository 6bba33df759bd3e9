import { type GuestConfig, parsePropertyString } from '../../../src/core/pve/guest-config.ts';

/**
 * Whether a VM tries this CD drive before any disk. Proxmox appends a drive that the order lacks. The older form has a
 * letter for each kind of device: `c` for the disk and `d` for the CD. Without either form, the order is `cdn`.
 */
export function bootsBeforeDisks(drive: string, config: GuestConfig): boolean {
  const isDisk = (key: string) =>
    /^(ide|sata|scsi|virtio)\d+$/.test(key) && config[key]?.includes('media=cdrom') === false;
  const { order, legacy, '': letters = legacy } = parsePropertyString(config['boot'] ?? '');
  if (order !== undefined) return [...order.split(';'), drive].find((key) => key === drive || isDisk(key)) === drive;
  const hasDisk = Object.keys(config).some(isDisk);
  return [...(letters || 'cdn')].find((letter) => letter === 'd' || (letter === 'c' && hasDisk)) === 'd';
}
