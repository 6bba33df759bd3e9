import type { DetectorDriver } from '../detector-driver.ts';
import { NOW } from '../sample-resources.ts';

export const deliver = (watch: DetectorDriver, text: string, at = NOW) => watch.sees('/hooks/pve/off', text, at);
export const forwardedMail = (title: string, message = '', hostname = 'ovh2', type = 'system-mail') =>
  JSON.stringify({ title, message, severity: type === 'acme' ? 'info' : 'unknown', fields: { type, hostname } });
export const smartdMail = (problem: string, said: string) =>
  forwardedMail(
    `SMART error (${problem}) detected on host: ovh2`,
    `Device: /dev/sdc [SAT], ${said}\n\nDevice info:\nST4000, S/N:Z1, FW:1\n`,
  );
export const diskFaultMail = (pool: string, disk: string, state = 'FAULTED') =>
  forwardedMail(
    `ZFS device fault for pool ${pool} on ovh2`,
    `  state: ${state}\n  vpath: /dev/disk/by-id/${disk}-part1\n   pool: ${pool}\n`,
  );
