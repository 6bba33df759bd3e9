/** The log of a vzdump task, line by line, as Proxmox writes it. */

export const lines = (...all: string[]) => all.map((t, i) => ({ n: i + 1, t }));

export const good = (vmid: number, name = 'proxy') => [
  `INFO: Starting Backup of VM ${vmid} (lxc)`,
  'INFO: Backup started at 2026-11-12 02:00:02',
  `INFO: CT Name: ${name}`,
  `INFO: creating vzdump archive '/b/vzdump-lxc-${vmid}-2026_11_12-02_00_02.tar.zst'`,
  'INFO: archive file size: 512MB',
  `INFO: Finished Backup of VM ${vmid} (00:00:41)`,
  'INFO: Backup finished at 2026-11-12 02:00:43',
];
export const bad = (vmid: number, ...why: string[]) => [
  `INFO: Starting Backup of VM ${vmid} (qemu)`,
  'INFO: Backup started at 2026-11-12 02:00:43',
  ...why,
  'INFO: Failed at 2026-11-12 02:00:53',
];
export const command = 'INFO: starting new backup job: vzdump 101 110 120 --storage backups --mode stop --quiet 1';
